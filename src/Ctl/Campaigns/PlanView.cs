using System.Globalization;
using NannyOrleans.Ctl.Protections;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary>A plan for a person: a block for each host with its updates, its restart, the downtime, and each obstacle.</summary>
internal sealed class PlanView
{
    private const int MostPackages = 6;
    private readonly List<IRenderable> rows = [];
    private readonly int width;

    private PlanView(int width) => this.width = width;

    /// <summary>The plan for a terminal of so many columns.</summary>
    public static IRenderable Of(Answer<CampaignPlan> answer, int width)
    {
        var plan = answer.Value;
        var view = new PlanView(width);
        view.AddHead(plan);
        foreach (var (index, node) in answer.Each(whole => whole.Nodes).Index())
        {
            view.rows.Add(new Text(" "));
            view.AddHost(index + 1, node, plan.Order.ByHand);
        }

        view.AddFoot(plan);
        return new Rows(view.rows);
    }

    private void AddHead(CampaignPlan plan)
    {
        var votes = plan.Votes is { Online: { } online } known ? $"{online} of {known.Expected} votes, {known.Quorum} needed" : "not known";
        if (plan is not { Nodes.Count: 1, Votes.Expected: 1 })
        {
            Add(0, $"{Wording.Count(plan.Nodes.Count, "node")}, one after the other. Quorum: {votes}.");
        }

        if (plan.Order.Mode is PatchMode.DryRun)
        {
            Add(0, "It only checks for updates. To install them, use --mode apply.");
        }

        if (plan.WatchOnly is { } watching)
        {
            Add(0, $"Left out with their guests, since set to watch only: {string.Join(", ", watching)}", Color.Yellow);
        }

        if (plan.MixedReleases is { } releases)
        {
            Add(0, releases, Color.Yellow);
        }

        if (plan.Order.ByHand)
        {
            Add(0, "Nothing is installed or rebooted. Each node is drained, and then it waits for you.");
        }
        else if (plan.Order is { Guests: GuestsFirst.None, RemoveKernel: null, DebianSecurity: false })
        {
            Add(0, "Guests are not updated, only nodes. To update them too, add --guests all.", Color.Yellow);
        }
        else if (plan.Order.Guests is GuestsFirst.Tagged)
        {
            Add(0, $"Only guests with the tag {plan.Order.GuestTag} are updated. For all, use --guests all.");
        }

        if (plan.KernelRevert is { } revert)
        {
            Add(0, revert);
        }

        if (plan.KernelSeriesNote is { } series)
        {
            Add(0, series, Color.Yellow);
        }

        foreach (var note in plan.StorageNotes ?? [])
        {
            Add(0, note, Color.Yellow);
        }

        foreach (var freeze in plan.Freezes ?? [])
        {
            Add(0, freeze.Text, Color.Yellow);
        }
    }

    private void AddHost(int place, Answer<NodePlan> answer, bool isByHand)
    {
        var node = answer.Value;
        Add(0, $"{place}. {node.Node}: {(isByHand ? "drained for you" : Updates(node))}", isBold: true);
        AddGuestUpdates(answer);
        if (node.Forecast is { } forecast)
        {
            var isExpected = forecast.Restart.Outlook is RebootOutlook.Expected;
            var then = isExpected || forecast.Downtime is null ? string.Empty : "If it reboots: ";
            Add(3, $"{forecast.Restart.Text}. {then}{forecast.Downtime}");
            AddDowntimes(forecast.Guests ?? [], node.Guests ?? []);
        }
        else
        {
            AddOfOlderServer(node);
        }

        foreach (var target in node.Targets)
        {
            Add(3, Memory(target), Color.Grey);
        }

        foreach (var gate in node.Gates.Where(gate => gate.Verdict is not GateVerdict.Pass).DistinctBy(gate => gate.Reason))
        {
            var isFinal = gate.Verdict is GateVerdict.Never;
            Add(3, $"{(isFinal ? "Blocked" : "Waits")}: {gate.Reason}", isFinal ? Color.Red : Color.Yellow);
        }
    }

    private void AddGuestUpdates(Answer<NodePlan> host)
    {
        if (host.Value.PatchedFirst is not { } guests)
        {
            Add(3, "It is not known which of its guests are updated first.", Color.Yellow);
            return;
        }

        if (guests.Where(guest => guest.Reason is null).Select(guest => guest.Name).ToArray() is [_, ..] updated)
        {
            Add(3, $"Updated first: {string.Join(", ", updated)}");
        }

        foreach (var (guest, answer) in guests.Zip(host.Each(node => node.PatchedFirst)))
        {
            if (answer.Part(patch => patch.Unprotected) is { } gap)
            {
                foreach (var line in GapLines.Of(gap))
                {
                    Add(3, line, Color.Yellow);
                }
            }
            else if (guest.Reason is not null)
            {
                Add(3, $"Skipped: {guest.Name} ({guest.Vmid}). {guest.Reason}", Color.Yellow);
            }

            if (guest.Warning is not null)
            {
                Add(3, $"{guest.Name}: {guest.Warning}", Color.Yellow);
            }
        }
    }

    private void AddDowntimes(IReadOnlyList<GuestDowntime> guests, IReadOnlyList<GuestMove> moves)
    {
        foreach (var alike in guests.GroupBy(Words))
        {
            Add(3, alike.Key, alike.First().Kind is DowntimeKind.Unknown ? Color.Yellow : null);
            Add(5, string.Join(", ", alike.Select(Named)));
        }

        GuestMove? MoveOf(GuestDowntime guest) => moves.FirstOrDefault(move => move.Vmid == guest.Vmid);

        string Words(GuestDowntime guest) => guest.Kind is DowntimeKind.WholeReboot ? $"{guest.Text} {MoveOf(guest)?.Reason}" : guest.Text;

        string Named(GuestDowntime guest) => MoveOf(guest)?.Target is { } target ? $"{guest.Name} (to {target})" : guest.Name;
    }

    private void AddOfOlderServer(NodePlan node)
    {
        Add(3, node.RebootRequired is true ? $"Reboot expected ({node.RebootReason ?? "it needs one already"})." : "Reboot not known.");
        foreach (var move in node.Guests ?? [])
        {
            Add(3, $"{move.Name}: {move.Reason}");
        }
    }

    private void AddFoot(CampaignPlan plan)
    {
        if (SnapshotClearing.GuestsOf(plan) is [_, ..] guests)
        {
            rows.Add(new Text(" "));
            Add(0, SnapshotClearing.Describe(guests, plan.Order.RemoveSnapshots), Color.Yellow);
            if (!plan.Order.RemoveSnapshots)
            {
                Add(0, $"{SnapshotClearing.Offer(guests.Length)}: add --remove-snapshots.", Color.Yellow);
            }
        }

        if (plan.Nodes.Select(node => node.FallbackKernel).OfType<string>().Distinct().ToArray() is [_, ..] kernels)
        {
            rows.Add(new Text(" "));
            Add(
                0,
                $"If a new kernel does not come up and the node returns with its last one ({string.Join(", ", kernels)}), "
                + "that is pinned for one boot and the rolling update halts.",
                Color.Grey);
        }

        if (plan.Refusal is { } refusal)
        {
            Add(0, $"It can't be started: {refusal.Message}", Color.Red);
        }
    }

    // Broken between words, and each further line as far in as the first.
    private void Add(int indent, string text, Color? color = null, bool isBold = false)
    {
        var style = new Style(color, decoration: isBold ? Decoration.Bold : null);
        var margin = new string(' ', indent);
        var line = margin;
        foreach (var word in Safe.Line(text).Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Length > indent && line.Length + word.Length > width)
            {
                rows.Add(new Text(line.TrimEnd(), style));
                line = margin;
            }

            line += $"{word} ";
        }

        rows.Add(new Text(line.TrimEnd(), style));
    }

    private static string Updates(NodePlan node)
    {
        if (node.Forecast?.Packages is [_, ..] packages)
        {
            var more = packages.Count > MostPackages ? ", ..." : string.Empty;
            return $"{Wording.Count(packages.Count, "update")} ({string.Join(", ", packages.Take(MostPackages))}{more})";
        }

        return (node.Forecast?.Packages?.Count ?? node.PendingUpdates) switch
        {
            null => "not checked for updates",
            0 => "no updates",
            { } count => Wording.Count(count, "update"),
        };
    }

    private static string Memory(MoveTarget target)
    {
        if (target is not { FreeBytes: { } free, FreeAfterBytes: { } after })
        {
            return $"Free memory on {target.Node} is not known, so no guest goes there.";
        }

        return $"Free memory on {target.Node}: {Gibibytes(free)} GiB now, {Gibibytes(after)} GiB with these guests.";
    }

    private static string Gibibytes(long bytes) => (bytes / (double)(1L << 30)).ToString("F1", CultureInfo.InvariantCulture);
}
