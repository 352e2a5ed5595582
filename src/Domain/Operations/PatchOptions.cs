using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Operations;

/// <summary>
/// What may be chosen for a patch beside its packages. The order, the operation and its view are such options and take them from one
/// another. A job has its own, which agents read (<see cref="For"/>), and a request may leave each of them out.
/// </summary>
public record PatchOptions
{
    /// <summary>The options that are a check box each, with their fields in the API. Pages draw and send them from this list.</summary>
    public static readonly IReadOnlyList<(string Field, string Label, Func<PatchOptions, bool> IsOn)> Switches =
    [
        ("autoremove", "Remove unused packages (autoremove)", options => options.Autoremove),
        ("start_stopped", "Start stopped containers for the update", options => options.StartStopped),
        ("restart_services", "Restart services that use outdated libraries (not on hosts)", options => options.RestartServices),
    ];

    /// <summary>The source of the updates, by its name.</summary>
    public string Source { get; init; } = SourceName.Packages;

    /// <summary>Whether only security updates are installed.</summary>
    public bool SecurityOnly { get; init; }

    /// <summary>Whether packages that nothing needs any more are removed.</summary>
    public bool Autoremove { get; init; }

    /// <summary>Whether a node's update removes the kernels that apt no longer needs and that are older than the running one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RemoveOldKernels { get; init; }

    /// <summary>Whether a kernel that a node's update has added is removed if it can't be configured, or fails its trial boot.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RemoveBadKernels { get; init; }

    /// <summary>Whether a node gets only the fixes from Debian-Security, and none of Proxmox's packages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DebianSecurity { get; init; }

    /// <summary>Whether a stopped container is started for it and stopped again.</summary>
    public bool StartStopped { get; init; }

    /// <summary>Whether an installation ends with a restart of the services that run old code. Never on a Proxmox VE host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RestartServices { get; init; }

    /// <summary>Whether no service is restarted, though a plan or the machine's needrestart asks for it. A group's wish stays.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RestartsNoService { get; init; }

    /// <summary>For a rehearsal: whether HA may ignore the container while it is copied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PauseHa { get; init; }

    /// <summary>Whether only the fixes of exploited vulnerabilities are installed. A machine without chosen fixes gets nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ExploitedOnly
    {
        get => field && Source is SourceName.Packages;
        init;
    }

    /// <summary>True for an update of a nightly run, which keeps earlier snapshots until their date.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNightly { get; init; }

    /// <summary>Versions to install instead of the newest, as <c>name=version</c>; null for none. Rings set them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Versions { get; init; }

    /// <summary>The protection that a request asks for; of an operation, with the fields of its guest's scopes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Protection? Protection { get; init; }

    /// <summary>Who has approved the plan of its schedule; null where nobody was asked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApprovedBy { get; init; }

    /// <summary>The schedule that has started it; absent for other work, and for tasks of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScheduleName { get; init; }

    // The released flags. They follow from the kind of work, and only StoredWork reads them.
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool ServicesOnly { get; init; }

    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Rehearse { get; init; }

    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Download { get; init; }

    /// <summary>Gives the source and the released flags the values of a kind of work.</summary>
    private protected WorkKind FlagsOf
    {
        init
        {
            var fields = StoredWork.FieldsOf(value);
            (ServicesOnly, Rehearse, Download) = (fields.ServicesOnly, fields.Rehearse, fields.Download);
            Source = StoredWork.SourceOf(value, Source);
        }
    }

    /// <summary>Takes off what only a package manager can do.</summary>
    internal PatchOptions WithoutOptionsOfPackages() => this with { SecurityOnly = false, Autoremove = false, RestartServices = false };

    /// <summary>Adds the options with which a plan was made: with others, the plan would not be the same.</summary>
    protected PatchOptions WithOptionsOfPlan(PatchOptions plan, WorkKind work) => this with
    {
        Source = plan.Source,
        Versions = work.IsOfRelease() ? Versions : plan.Versions, // the pin of its step, which no plan has
        SecurityOnly = SecurityOnly || plan.SecurityOnly,
        Autoremove = Autoremove || plan.Autoremove,
        RemoveOldKernels = plan.RemoveOldKernels,
        RestartServices = RestartServices || (plan.RestartServices && !RestartsNoService),
        RestartsNoService = RestartsNoService || (plan.RestartsNoService && !RestartServices),
        Protection = Protection ?? plan.Protection,
    };

    /// <summary>The job with these options.</summary>
    protected PatchJob For(PatchJob job, WorkKind work)
    {
        if (job is PatchGuest guest)
        {
            job = guest with { StartStopped = StartStopped, Rehearse = work.IsRehearsal(), PauseHa = PauseHa };
        }
        else if (job is PatchHost host)
        {
            job = host with { RemovesOldKernels = RemoveOldKernels, RemovesBadKernels = RemoveBadKernels, DebianSecurity = DebianSecurity };
        }

        return job with { SecurityOnly = SecurityOnly, Autoremove = Autoremove, Versions = Versions };
    }
}
