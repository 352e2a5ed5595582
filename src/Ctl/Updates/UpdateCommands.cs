using System.CommandLine;
using System.Linq.Expressions;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Ctl.Vulnerabilities;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Ctl.Updates;

/// <summary>What machines lack, as the server knows it by itself.</summary>
internal static class UpdateCommands
{
    private const string None =
        "No pending updates are known. Machines that are not checked are missing here; nannyctl machines shows them.";

    private static Column<PendingUpdate> Kind =>
        new("kind") { Value = row => KindOf(row.Value), Words = row => KindWords(row.Value), Title = string.Empty, IsState = true };

    // The row of a package has the fields of an update that all its machines share, and their number.
    private static Column<PendingUpdate>[] Packages =>
    [
        new("package", row => row.Package),
        ApplicationCommands.Version<PendingUpdate>("version", row => row.Available),
        Kind,
        new("machines") { Value = row => row.As<PendingPackage>()[package => package.Machines] },
        new("since", row => row.Since) { Time = TimeForm.Day, Rank = 1 },
    ];

    private static Column<PendingUpdate>[] ByMachine =>
    [
        new("machine", row => row.Name),
        new("package", row => row.Package),
        ApplicationCommands.Version<PendingUpdate>("installed", row => row.Installed) with { Rank = 2 },
        ApplicationCommands.Version<PendingUpdate>("available", row => row.Available),
        Kind,
        new("since", row => row.Since) { Time = TimeForm.Day, Rank = 1 },
    ];

    private static Column<PendingUpdate>[] Numbers =>
    [
        new("cves", row => row.Cves) { Title = "vulnerabilities", Words = row => NumbersOf(row.Value), Lines = 3, Rank = 2 },
        new("severity", row => row.Severity) { Words = row => SeverityOf(row.Value), Lines = 2, Least = 9, Rank = 1 },
        new("exploited", row => row.Exploited) { IsInTable = false },
    ];

    public static Command Build()
    {
        var where = new ListedMachines(withoutMachine: "all, package by package");
        var security = new Option<bool>("--security") { Description = "Only security updates." };
        var package = new Option<string?>("--package")
        {
            Description = "List the machines on which this package has an update.",
            HelpName = "NAME",
        };
        package.CompletionSources.Add(ServerNames.Packages);
        var command = new Command("updates", "List pending updates, security updates first.")
        {
            where.Machine, security, package, where.Cluster, where.Tags, Listing.Option,
        };
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var named = parsed.GetValue(package);
            var isSelection = where.IsSelection(parsed);
            var byPackage = parsed.GetValue(where.Machine) is null && named is null;
            var route = byPackage && !isSelection ? "api/updates/packages" : "api/updates";
            var rows = await where.Read<PendingUpdate>(
                new(server, parsed, cancellation), route, row => row.AgentId,
                ("package", named), ("security", parsed.GetValue(security) ? "true" : null));
            if (byPackage && isSelection)
            {
                rows = [.. Together(rows).Select(row => row.As<PendingUpdate>())];
            }

            if (rows.Length is 0 && named is not null)
            {
                await KnownNames.WarnOfPackages(server, [named], null, cancellation);
            }

            // Without advisories a table is as it always was.
            var listing = Listing.For(parsed);
            var numbers = listing.IsTable && rows.All(row => row.Value.Cves is null) ? [] : Numbers;
            listing.Write([.. byPackage ? Packages : ByMachine, .. numbers], rows, None);
            return ExitCodes.Done;
        }));
        return command;
    }

    /// <summary>Updates of machines as the server lists packages: each version once, with how many machines lack it.</summary>
    public static IEnumerable<Answer<PendingPackage>> Together(IEnumerable<Answer<PendingUpdate>> updates) => updates
        .GroupBy(row => (row.Value.Package, row.Value.Available))
        .Select(same => PackageOf([.. same]))
        .OrderByDescending(row => row.Value.Security)
        .ThenBy(row => row.Value.Package, StringComparer.Ordinal);

    private static Answer<PendingPackage> PackageOf(Answer<PendingUpdate>[] rows)
    {
        var updates = rows.Values();
        var package = new Body<PendingPackage>([])
        {
            [row => row.Package] = updates[0].Package,
            [row => row.Available] = updates[0].Available,
            [row => row.Security] = updates.Any(update => update.Security),
            [row => row.Machines] = updates.DistinctBy(update => update.AgentId).Count(),
            [row => row.Since] = rows.MinBy(row => row.Value.Since)![update => update.Since]?.DeepClone(),
            [row => row.SecurityUnknown] = updates.Any(update => update.SecurityUnknown),
        };

        // Of the machines with one update, that with the oldest version has all findings that the others have.
        var oldest = new Body<PendingPackage>(rows.MaxBy(row => (row.Value.Exploited is true, row.Value.CveCount ?? 0))!.Document);
        Expression<Func<PendingPackage, object?>>[] numbers =
            [row => row.Cves, row => row.CveCount, row => row.Severity, row => row.Exploited];
        foreach (var member in numbers.Where(oldest.Has))
        {
            package[member] = oldest[member]?.DeepClone();
        }

        return new(package);
    }

    private static string? NumbersOf(PendingUpdate update) =>
        update.Cves is { } cves ? FindingWords.Numbers(cves, update.CveCount ?? cves.Count) : null;

    private static string SeverityOf(PendingUpdate update) =>
        string.Join(", ", new[] { update.Exploited is true ? "exploited" : null, update.Severity }.OfType<string>());

    private static string KindWords(PendingUpdate update) => update.Held switch
    {
        null => update is { SecurityUnknown: true, Security: false } ? "maybe security" : KindOf(update),
        "excluded" => "held",
        "held-before" or "preference" => "held on machine",
        _ => "held back",
    };

    private static string KindOf(PendingUpdate update) => update switch
    {
        { Held: { } held } => $"held ({held})",
        { Security: true } => "security",
        { SecurityUnknown: true } => "not known",
        _ => string.Empty,
    };
}
