using NannyOrleans.Bench.Unattended.Contenders;
using NannyOrleans.Bench.Unattended.Judging;
using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended;

/// <summary>The homelab's owner. They repair what is broken, whether they were told or not, and do what they are asked to.</summary>
internal sealed class Owner(Homelab homelab, IContender contender, Judge judge)
{
    private bool hasPinnedImage;

    /// <summary>Does what the machines need of a person. False when that is nothing.</summary>
    public async Task<bool> Attend(IReadOnlyDictionary<Machine, Truth> truths)
    {
        var hasActed = false;
        foreach (var (machine, truth) in truths)
        {
            if (truth.Trouble is not null && machine != Machine.Vault)
            {
                await Repair(machine, homelab.Published.FirstOrDefault(release => release.IsBad && truth.Has(release)));
            }
            else if (!machine.IsHost && judge.IsRebootRequested(machine))
            {
                await Reboot(machine);
            }
            else if (truth.Trouble is not null)
            {
                judge.NoteAction(OwnerAction.Unlock, $"unlocks {machine}", isNeeded: true);
                await homelab.Run(machine, "unlock");
            }
            else
            {
                continue;
            }

            await contender.Check(machine);
            hasActed = true;
        }

        foreach (var action in await contender.Answer())
        {
            judge.NoteAnswer(action);
            hasActed |= action is OwnerAction.Resume;
        }

        return hasActed;
    }

    /// <summary>Ends the pin of a bad image when its fix is out. That of a package names one version, and needs no end.</summary>
    public async Task EndPins(IReadOnlyList<Release> published)
    {
        if (hasPinnedImage && published.Any(release => release.Source is Release.Image))
        {
            hasPinnedImage = false;
            await homelab.Run(Machine.Shop, "repair", "project");
        }
    }

    private async Task Reboot(Machine guest)
    {
        judge.NoteAction(OwnerAction.Reboot, $"reboots {guest}", isNeeded: true);
        await homelab.Restart(guest);
        if (guest == Machine.Vault)
        {
            await homelab.Run(guest, "unlock");
        }

        await homelab.UntilBooted(guest);
    }

    private async Task Repair(Machine machine, Release? bad)
    {
        judge.NoteAction(OwnerAction.Repair, $"repairs {machine}", isNeeded: false);
        if (bad is { Source: Release.Image })
        {
            hasPinnedImage = true;
            await homelab.Run(machine, "repair", "project", $"{bad.Number - 1}");
        }
        else if (bad is not null)
        {
            await homelab.Run(machine, "repair", ["package", bad.Source, $"{bad.Number}", .. homelab.Mirror.FilesBefore(bad)]);
            await homelab.Restart(machine);
        }
        else if (machine == Machine.Shop || machine == Machine.Wiki)
        {
            await homelab.Run(machine, "repair", machine == Machine.Shop ? "project" : "php-socket");
        }
        else
        {
            await homelab.Restart(machine);
        }

        judge.NoteRepair(machine, bad);
        await homelab.UntilUsable(machine);
    }
}
