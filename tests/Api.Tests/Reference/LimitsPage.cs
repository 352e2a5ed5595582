using System.Globalization;
using System.Reflection;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>The numbers that a user can meet. Each is read from its constant, by name, since most are not public.</summary>
internal static class LimitsPage
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly string[] Assemblies =
    [
        "nanny-api", "nanny-silo", "nannyctl", "NannyOrleans.Contracts", "NannyOrleans.Domain", "NannyOrleans.Health",
        "NannyOrleans.Protocol",
    ];

    private static readonly OrderedDictionary<string, Limit[]> Areas = new()
    {
        ["Machines and checks"] =
        [
            new("Missed reports after which a host counts as offline", "NodeKnown.MissedIntervals"),
            new("Time for which a daily check counts", "UpdateStatuses.UsuallyStandsFor"),
            new("Pause after a failed automatic check", "UpdateChecks.AfterFailure"),
            new("Pause after a refused automatic check", "UpdateChecks.AfterRefusal"),
            new("Automatic checks at once on one host", "NodeMachine.ChecksAtOnce"),
            new("Time before its end from which a release needs attention", "MachineVerdict.DaysAhead", "days"),
            new("Time for which a deleted guest is listed", "DepartedGuest.Kept"),
            new("Time for which each sample of load and memory is kept", "MetricsRing.Kept"),
            new("Time for which their averages are kept", "MetricsRollup.Kept"),
            new("Guests in a host's report", "Inventory.MaxItems"),
            new("Addresses that are remembered as a guest's clients and servers", "GuestPeer.MaxCount"),
            new("Your own tags on a machine", "AgentChanges.MaxTags"),
            new("A tag", "AgentChanges.MaxTag", "characters"),
            new("A machine's notes", "AgentChanges.MaxNotes", "characters"),
            new("Services, and programs, with outdated libraries that are listed for a machine", "OldCode.MaxNames"),
        ],
        ["Tasks"] =
        [
            new("An update, by default", "PatchOrder.UsualTimeoutSeconds", "seconds"),
            new("A release upgrade or a rehearsal, by default", "PatchOrder.LongTimeoutSeconds", "seconds"),
            new("A reboot, by default", "OperationTarget.UsualRebootSeconds", "seconds"),
            new("The wait for a locked guest, by default", "PatchOrder.UsualWaitSeconds", "seconds"),
            new("The longest time that you can give a task", "PatchRequest.MaxSeconds", "seconds"),
            new("A diagnosis", "OperationTarget.DiagnosisSeconds", "seconds"),
            new("An agent's upgrade", "AgentUpgrades.UpgradeTimeout"),
            new("Proxmox's check before a host's upgrade", "UpgradeChecks.TimeoutSeconds", "seconds"),
            new("Time for which the result of that check counts", "HostReadiness.MaxAge"),
            new("Tasks in a batch or run", "BatchState.MaxTargets"),
            new("The wait for the health checks before a run", "RunCheckJobs.BeforeTimeout"),
            new("The wait for one guest's health check after a run", "RunCheckJobs.AfterTimeout"),
            new("The wait for all health checks after a run", "RunCheckJobs.AllAfterTimeout"),
            new("Tasks that wait for one host", "NodeMachine.OutboxLimit"),
            new("Rehearsals at once on one host", "NodeMachine.RehearsalsAtOnce"),
            new("Downloads at once on one host", "DownloadTurns.AtOnce"),
            new("Time for which a download without a planned installation is kept", "PatchOrder.UsualDownloadLife"),
            new("The end of a task's output that is kept, and of its errors", "LiveOutput.Kept", "bytes"),
            new("Packages in one result", "PatchFindings.MaxPackages"),
            new("Obstacles in one plan", "Obstacle.MaxCount"),
            new("Custom scripts", "CustomScripts.MaxCount"),
            new("A custom script", "ScriptText.MaxBytes", "bytes"),
        ],
        ["Holds"] =
        [
            new("Holds that users make", "HoldRules.MaxCount"),
            new("Names in all these holds", "HoldRules.MaxNames"),
            new("Names in all holds of rollbacks; beyond it, a rollback holds all packages of its machine",
                "HoldRules.MaxRollbackNames"),
            new("Held, skipped and named packages of one machine, with those of its groups", "PackagePattern.MaxCount"),
            new("A name or pattern", "PackagePattern.MaxLength", "characters"),
            new("The reason of a hold", "HoldRequest.MaxReason", "characters"),
            new("Time for which an expired hold is listed", "HoldRules.ExpiredKept"),
        ],
        ["Protection and applications"] =
        [
            new("Scopes with a protection", "ProtectionScopes.MaxCount"),
            new("Your own health checks of a guest", "Protection.MaxProbes"),
            new("Units, containers, ports and other checks inside a machine", "CheckLimits.MostResults"),
            new("Static addresses, static routes and firewall chains that are checked, each", "CheckLimits.MostNetworkResults"),
            new("Site names that are checked, from the configuration of a machine's web servers", "CheckLimits.MostSiteNames"),
            new("Further site names from one certificate", "CheckLimits.MostCertificateNames"),
            new("Ports whose default site is checked", "CheckLimits.MostDefaultSites"),
            new("Named sites that are checked, counting each port separately", "CheckLimits.MostRequests"),
            new("Services in `never_restart` of one scope", "Protection.MaxNeverRestart"),
            new("The same in all scopes of a machine; with more, none of its services is restarted", "ServiceRestart.MaxNever"),
            new("The least time for which the snapshot before a release upgrade is kept", "ProtectionScopes.ReleaseKeepDays", "days"),
            new("Applications in the settings of one guest", "ApplicationOrder.MaxCount"),
            new("Images or applications of one source on one machine", "ApplicationSeen.MaxCount"),
            new("A command", "UpdateCommand.MaxLength", "characters"),
            new("A command before or after an update, by default", "UpdateCommand.UsualSeconds", "seconds"),
        ],
        ["Rolling updates"] =
        [
            new("`gate_seconds`, by default: the wait for a condition", "StepLimits.GateSeconds", "seconds"),
            new("`patch_seconds`, by default: the update of a host, or of its guests", "StepLimits.PatchSeconds", "seconds"),
            new("`drain_seconds`, by default: guests leave, or come home", "StepLimits.DrainSeconds", "seconds"),
            new("`reboot_seconds`, by default: a host's reboot", "StepLimits.RebootSeconds", "seconds"),
            new("`switch_seconds`, by default: a change of maintenance mode or of Ceph's flags", "StepLimits.SwitchSeconds", "seconds"),
            new("`settle_seconds`, by default: the pause before the next host", "StepLimits.SettleSeconds", "seconds"),
            new("The wait for the guests' health checks before a reboot", "GuestProbes.BeforeTimeout"),
            new("The wait for their health checks after it", "GuestProbes.AfterTimeout"),
            new("Room that a host needs on `/`", "Gates.RootBytes", "bytes"),
            new("Room that it needs on `/boot`", "Gates.BootBytes", "bytes"),
            new("Difference between its clock and the server's", "Gates.MostSkew"),
            new("Names in `accept_warnings`", "AcceptedWarnings.MaxCount"),
            new("Clusters in one request", "CampaignsRequest.MostClusters"),
            new("How far ahead one can be planned", "OneTime.MostAhead"),
        ],
        ["Schedules, freezes and groups"] =
        [
            new("Schedules, and also freezes", "ScheduleBook.MaxCount"),
            new("A window", "OneTime.LongestWindow"),
            new("A recurring time", "RecurrenceReader.Longest", "characters"),
            new("Time between the download and its window, by default", "BatchDownloads.UsualHours", "hours"),
            new("The same, at most", "ScheduleDownloads.MostHours", "hours"),
            new("Events, series and deleted dates of all freezes", "ScheduleBook.MaxPeriods"),
            new("The same in one calendar", "CalendarFile.MostSize"),
            new("Series in one calendar", "CalendarFile.MostSeries"),
            new("A calendar that is read from an address", "CalendarAddress.MostBytes", "bytes"),
            new("The time for reading it", "CalendarAddress.TimeoutSeconds", "seconds"),
            new("Time for which it counts after it was read", "Freeze.StandsFor"),
            new("Groups", "GroupRules.MaxCount"),
            new("The wait for groups, of a task without a deadline", "GroupLine.LongestWait"),
        ],
        ["Vulnerabilities and reports"] =
        [
            new("Time between two downloads of advisories", "FeedDownloads.Every"),
            new("The same after a failure", "FeedDownloads.RetryAfter"),
            new("The download and reading of one file", "FeedDownloads.Longest"),
            new("Time for which advisories count", "AdvisoryBook.StandsFor"),
            new("Installed packages of a machine", "PackageListText.MaxPackages"),
            new("Updates in the list of vulnerabilities", "FindingMerging.MostFixes"),
            new("Vulnerabilities that it names for one update", "FindingMerging.MostHoles"),
            new("Machines that it names in all; each further update names only a few", "FindingMerging.MostMachines"),
            new("Unknown machines that it names", "FindingMerging.MostUnknown"),
            new("CVE numbers in a row of the pending updates", "UpdateFindings.MostNumbers"),
            new("Accepted risks", "AcceptedRisks.MaxCount"),
            new("Time for which a risk can be accepted", "AcceptedRisks.Longest"),
            new("The reason for that", "AcceptedRisks.MaxReason", "characters"),
            new("Time for which an ended acceptance is listed", "AcceptedRisks.EndedKept"),
            new("Updates in a compliance report", "ComplianceReport.MaxUpdates"),
            new("Installations in it", "ComplianceReport.MaxInstalls"),
            new("Open vulnerabilities that it lists, and also closed ones", "ReportedVulnerabilities.MaxRows"),
            new("The time for downloading a large report", "ReportTurns.LongestSending"),
        ],
        ["Alerts and messages"] =
        [
            new("`load_percent`, by default: the load average, in percent of the cores", "AlertLimits.Usual.LoadPercent", "%"),
            new("`memory_percent`, by default", "AlertLimits.Usual.MemoryPercent", "%"),
            new("`disk_percent`, by default", "AlertLimits.Usual.DiskPercent", "%"),
            new("`minutes`, by default: how long a value must stay above its limit", "AlertLimits.Usual.Minutes", "minutes"),
            new("`security_days`, by default: a pending security update", "AlertLimits.Usual.SecurityDays", "days"),
            new("`other_days`, by default: another pending update", "AlertLimits.Usual.OtherDays", "days"),
            new("`exploited_days`, by default: an exploited vulnerability with a fix", "AlertLimits.Usual.ExploitedDays", "days"),
            new("`backup_days`, by default: no backup of this server", "AlertLimits.Usual.BackupDays", "days"),
            new("Time after its end in which an alert returns as the same one", "AlertMachine.Quiet"),
            new("Time for which an event is open, such as a deleted guest", "AlertMachine.EventLife"),
            new("The longest wait of an alert for a schedule's window", "ScheduleOutlook.LongestWait"),
            new("The wait for the hosts' stored reports after a start of the server", "FleetAlerts.WaitForUnread"),
            new("Clusters and other machines up to which each search takes all", "SearchRound.MostSearchedWhole"),
            new("Those with news in one search, and those whose turn it is; or a tenth of the fleet", "SearchRound.MostTaken"),
            new("CVE numbers in one alert", "ExploitedAlerts.MostNumbers"),
            new("Targets, rules, mutes and limits, each", "AlertSettings.MaxCount"),
            new("Alerts in one message", "Delivery.MostTogether"),
            new("Time for which a message collects similar alerts, by default", "NotificationRule.UsualWaitSeconds", "seconds"),
            new("The longest wait of a grouped recovery", "RecoveryGroups.LongestWait"),
            new("The longest pause between two tries to send", "RetryPauses.Longest"),
        ],
        ["People and tokens"] =
        [
            new("The shortest password", "PasswordLength.Least", "characters"),
            new("The longest password", "PasswordLength.Most", "characters"),
            new("Roles of a user", "PersonRequest.MaxRoles"),
            new("Tokens of a user", "PersonalToken.Most"),
            new("Open pages of a user", "OpenPages.Most"),
            new("Time after which an unused sign-in in the browser ends", "SessionCookie.Idle"),
            new("Time after which it ends in any case", "SessionCookie.Longest"),
            new("Time after which an unused sign-in of `nannyctl` ends", "TokenSetup.SignedInFor"),
            new("Time for approving a host's registration code", "TokenSetup.CodeLifetime"),
        ],
        ["The API and the exported file"] =
        [
            new("Machines on one page", "AgentListRequest.MaxPerPage"),
            new("A filter", "AgentFilter.MaxLength", "characters"),
            new("Fields in `sort` of the machines", "AgentOrder.MaxFields"),
            new("The body of a request to `/api/config`", "ConfigEndpoints.MostBytes", "bytes"),
            new("A file for `nannyctl apply`, with all that aliases repeat", "YamlFile.MostBytes", "bytes"),
            new("Values in it", "YamlFile.MostValues"),
            new("Entries in it", "Planning.MostEntries"),
            new("Levels of nesting", "YamlFile.MostDepth"),
            new("Aliases (`*name`)", "YamlFile.MostAliases"),
            new("Errors of it that are listed", "Shapes.MostProblems"),
            new("Room that the server's backup leaves free", "BackupRoom.Reserve", "bytes"),
        ],
    };

    public static Page Write()
    {
        var page = new Page("Limits", "the sizes, counts and times that you can meet", "the constants in the code");
        page.Paragraph("A count or size is the most that there can be, unless its row says otherwise.");
        var types = Assemblies.SelectMany(name => Assembly.Load(name).GetTypes()).ToLookup(type => type.Name);
        foreach (var (area, limits) in Areas)
        {
            page.Heading(2, area);
            page.Table("what", "value", limits.Select(limit => (limit.What, InWords(ValueOf(limit.Path, types), limit.Unit))));
        }

        return page;
    }

    private static object ValueOf(string path, ILookup<string, Type> types)
    {
        var names = path.Split('.');
        var owners = types[names[0]].Where(type => type.GetMember(names[1], Any) is not []).ToArray();
        Assert.True(owners.Length is 1, $"LimitsPage names {path}, which the code has {owners.Length} times.");
        object? value = null;
        foreach (var name in names[1..])
        {
            var owner = value?.GetType() ?? owners[0];
            value = owner.GetField(name, Any) is { } field
                ? field.GetValue(value)
                : owner.GetProperty(name, Any)!.GetValue(value ?? (owner.IsAbstract ? null : Activator.CreateInstance(owner)));
        }

        return value!;
    }

    private static string InWords(object value, string unit)
    {
        if (value is TimeSpan time)
        {
            return InWords((long)time.TotalSeconds, "seconds");
        }

        var number = Convert.ToInt64(value, CultureInfo.InvariantCulture);
        (long Size, string Name)[] units = unit switch
        {
            "seconds" => [(86400, "days"), (3600, "hours"), (60, "minutes"), (1, unit)],
            "bytes" => [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, unit)],
            _ => [(1, unit)],
        };
        var (size, name) = units.First(larger => number % larger.Size is 0);
        return string.Create(CultureInfo.InvariantCulture, $"{number / size:N0} {(number == size ? name.TrimEnd('s') : name)}").TrimEnd();
    }

    private sealed record Limit(string What, string Path, string Unit = "");
}
