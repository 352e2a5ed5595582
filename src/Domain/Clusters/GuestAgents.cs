using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Clusters;

/// <summary>What may and can be done with a VM through its QEMU guest agent.</summary>
public static class GuestAgents
{
    /// <summary>The code of a VM for which neither way is open.</summary>
    public const string RequiresAgent = "requires-agent";

    /// <summary>The code of an installation in a VM that may only be checked.</summary>
    public const string ChecksOnly = "checks-only";

    /// <summary>The two ways to a VM's updates.</summary>
    public const string TwoWays = "Install the agent in it, or allow its QEMU guest agent in the guest settings.";

    /// <summary>What a person should know who has allowed updates.</summary>
    public const string Warning =
        "Its host runs the update as root through the QEMU guest agent. A snapshot is taken first, unless its protection says otherwise. "
        + "An agent inside is recommended: it sees more of the VM, and does not depend on the guest agent.";

    /// <summary>What an administrator has allowed; off for a container.</summary>
    public static GuestAgentUse UseOf(GuestView guest)
    {
        if (guest.Type is not GuestType.Qemu)
        {
            return GuestAgentUse.Off;
        }

        return guest.Access?.GuestAgent ?? (guest.AgentlessVm ? GuestAgentUse.Updates : GuestAgentUse.Off);
    }

    /// <summary>
    /// The family of a guest that nobody has set. What a check has read counts while a VM's host does not know its system.
    /// </summary>
    public static PlatformFamily FamilyOf(GuestSeen guest, PatchState? check)
    {
        if (guest.Type is GuestType.Qemu && UncoveredSystem.Of(guest.Os, guest.OsType) is not null)
        {
            return PlatformFamily.Unknown;
        }

        return PlatformFamilies.Of(SystemOf(guest, check), guest.OsType);
    }

    /// <summary>The system of a guest; null when it is not known.</summary>
    public static OsRelease? SystemOf(GuestSeen guest, PatchState? check) =>
        guest.Type is GuestType.Qemu ? SystemSeen.Of(guest, check?.System) : guest.Os;

    /// <summary>Why a VM without an agent gets no command, whatever is allowed; null when nothing is known against its system.</summary>
    public static UncoveredSystem? Uncovered(GuestView guest)
    {
        if (guest is not { Type: GuestType.Qemu, Agent: null })
        {
            return null;
        }

        var system = IsTakenOnTrust(guest) ? null : guest.Seen.Os;
        if (UncoveredSystem.Of(system, guest.Seen.OsType) is { } uncovered)
        {
            return uncovered;
        }

        if (system is not null && WholeSystems.UpdateOf(system) is { } update)
        {
            return new("image-based", $"It is updated as a whole, not by packages. Update it with: {update}.");
        }

        // With its own flag it may have a script of an administrator's.
        if (system is not null && guest.PlatformFamily is PlatformFamily.Unknown && !HasOnlyFlag(guest))
        {
            return new(
                "unknown system",
                $"Its system ('{system.Id}') is of no known family. If it is like Debian, RHEL, SUSE, Arch or Alpine, set its OS family.");
        }

        return null;
    }

    /// <summary>True for a container, and for a VM that is judged by what its guest agent finds. An agent inside goes first.</summary>
    public static bool IsCovered(GuestView guest) =>
        guest.Type is GuestType.Lxc || (guest.Agent is null && UseOf(guest) is not GuestAgentUse.Off && Uncovered(guest) is null);

    /// <summary>True for a guest in which its host may run commands, and can as far as is known.</summary>
    public static bool TakesCommands(GuestView guest) => IsCovered(guest) && Obstacle(guest) is null;

    /// <summary>True for a VM that is updated through its guest agent.</summary>
    public static bool IsUpdated(GuestView guest) => UseOf(guest) is GuestAgentUse.Updates && IsCovered(guest);

    /// <summary>True when the VM's host is to ask for its system again before each job.</summary>
    public static bool AsksSystem(GuestView guest) => !IsTakenOnTrust(guest);

    /// <summary>Why a VM gets no job through its guest agent; null when it may get one, and for a container.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="changes">True for an installation or a restart of services.</param>
    public static Refusal? Refused(GuestView guest, bool changes)
    {
        if (guest.Type is not GuestType.Qemu)
        {
            return null;
        }

        var use = UseOf(guest);
        if (Uncovered(guest) is { } uncovered)
        {
            var refusalCode = use is GuestAgentUse.Off ? RequiresAgent : JobCode.NotCovered;
            return new(refusalCode, $"VM {guest.Vmid} is not covered. {uncovered.Reason}");
        }

        if (use is GuestAgentUse.Off)
        {
            return new(RequiresAgent, $"VM {guest.Vmid} has no agent inside. {TwoWays}");
        }

        if (changes && use is GuestAgentUse.Checks)
        {
            return new(
                ChecksOnly,
                $"VM {guest.Vmid} may only be checked through its QEMU guest agent. "
                + "Install the agent in it, or set guest_agent to updates in the guest settings.");
        }

        return Obstacle(guest);
    }

    /// <summary>Why rolling updates and scheduled reboots leave a VM out; null when they do not.</summary>
    public static Refusal? LeftOut(GuestView guest, bool changes) => Refused(guest, changes) ?? NeverWorked(guest);

    /// <summary>Why a schedule leaves a VM out. A guest agent that has only missed its first checks gets another try.</summary>
    public static Refusal? LeftOutOfRun(GuestView guest, bool changes) =>
        guest.Patches?.Failure?.Code is JobCode.GuestAgentSilent ? Refused(guest, changes) : LeftOut(guest, changes);

    /// <summary>True for a running VM that is refused only because its guest agent has not reported the operating system yet.</summary>
    public static bool NeedsRetry(GuestView guest)
    {
        var canAnswer = guest is { Type: GuestType.Qemu, Status: GuestStatus.Running, DeletedAt: null, Seen.QemuAgent: true };
        return canAnswer && guest is { PlatformFamily: PlatformFamily.Unknown, Seen.Os: null } && IsCovered(guest);
    }

    /// <summary>
    /// True for a VM whose guest agent is off, or has never run a check. A permission for all takes such VMs in without anybody meaning
    /// them, so they are shown and raise no alert.
    /// </summary>
    public static bool IsNoAlert(GuestView guest) => !HasOnlyFlag(guest) && (Obstacle(guest) ?? NeverWorked(guest)) is not null;

    /// <summary>Cause and cure of a guest agent that is no help, to follow "Its updates are not known:"; null for any other.</summary>
    public static string? WhyUnknown(GuestView guest)
    {
        var code = Obstacle(guest)?.Code;
        if (guest is { Type: GuestType.Qemu, Patches.Failure.Code: JobCode.GuestAgentSilent or JobCode.GuestExecForbidden })
        {
            code ??= guest.Patches.Failure.Code;
        }

        return code is null ? null : $"it {FailureAdvice.Of(code).Cause}. {FailureAdvice.Of(code).Cure.TrimEnd('.')}";
    }

    /// <summary>Says that the guest settings overrule a VM's <c>agentless_vm</c>; null when they do not.</summary>
    /// <param name="vm">The VM after its flag was set.</param>
    /// <param name="flag">What it was set to.</param>
    public static string? FlagOverruled(GuestView vm, bool flag)
    {
        var use = UseOf(vm);
        if (vm.Agent is not null || use == (flag ? GuestAgentUse.Updates : GuestAgentUse.Off))
        {
            return null;
        }

        if (flag)
        {
            return $"The guest settings of {vm.Name} go before agentless_vm, and they allow no updates. "
                + $"To allow them: nannyctl guest-agent allow updates {vm.Id}";
        }

        var done = use is GuestAgentUse.Updates ? "checked and updated" : "checked";
        return $"{vm.Name} is still {done} through its QEMU guest agent, because the guest settings allow that. "
            + $"To end it: nannyctl guest-agent allow off {vm.Id}";
    }

    /// <summary>The facets of a VM that is not judged.</summary>
    public static Facets NotCovered(GuestView guest)
    {
        if (Uncovered(guest) is { } uncovered)
        {
            return MachineVerdict.NotCovered(uncovered.Name, uncovered.Reason);
        }

        return MachineVerdict.NotCovered("no agent", $"This VM is not checked. {TwoWays}");
    }

    /// <summary>Adds the snapshot that an update through the guest agent takes where neither a request nor a scope has a method.</summary>
    /// <param name="merged">The fields of the request over those of all scopes.</param>
    /// <param name="updated">The target that gets the update.</param>
    /// <param name="host">Its node.</param>
    public static Protection WithSnapshot(Protection merged, GuestView? updated, NodeView host)
    {
        if (merged.Method is not null || updated is null || !IsUpdated(updated))
        {
            return merged;
        }

        if (!HasOnlyFlag(updated))
        {
            return merged with { Method = ProtectionMethod.Snapshot };
        }

        // Earlier releases have updated it without a snapshot, on any storage and with any agent on its host.
        if (host.Means is not { Protects: true })
        {
            return merged;
        }

        return merged with { Method = ProtectionMethod.Snapshot, Need = merged.Need ?? ProtectionNeed.IfPossible };
    }

    private static bool HasOnlyFlag(GuestView guest) => guest.Access?.GuestAgentByFlag ?? guest.AgentlessVm;

    // Earlier releases did not ask a VM for its system: a person has named this VM and its family, and that stays true.
    private static bool IsTakenOnTrust(GuestView guest) => HasOnlyFlag(guest) && guest.FamilyOverridden;

    private static Refusal? Obstacle(GuestView guest) => guest switch
    {
        { Type: not GuestType.Qemu } => null,
        { Seen.QemuAgent: false } => new(
            JobCode.NoGuestAgent,
            $"The QEMU guest agent of VM {guest.Vmid} is not switched on in its configuration. "
            + FailureAdvice.Of(JobCode.NoGuestAgent).Cure),
        { PlatformFamily: PlatformFamily.Unknown, Seen.Os: null } when !HasOnlyFlag(guest) => new(
            JobCode.GuestAgentSilent,
            $"The QEMU guest agent of VM {guest.Vmid} has not named its system. Start the VM, and install qemu-guest-agent in it. "
            + "Then check the VM for updates again. If that does not help, upgrade the agent on its host."),
        _ => null,
    };

    // The daily checks go on trying, and the first that succeeds ends this.
    private static Refusal? NeverWorked(GuestView guest)
    {
        if (guest is not { Type: GuestType.Qemu, Patches: { System: null, Failure: { } failure } } || HasOnlyFlag(guest))
        {
            return null;
        }

        if (failure.Code is not (JobCode.GuestAgentSilent or JobCode.GuestExecForbidden or JobCode.NotCovered))
        {
            return null;
        }

        var advice = FailureAdvice.Of(failure.Code);
        return new(failure.Code, $"VM {guest.Vmid} {advice.Cause}. {advice.Cure} Then check it for updates.");
    }
}
