using System.CommandLine.Completions;
using System.Text.Json;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.People;
using NannyOrleans.Ctl.Logins;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Updates;

namespace NannyOrleans.Ctl.Completion;

/// <summary>
/// What a shell offers for an argument, as the server knows it. A server that can't be asked is no reason to disturb somebody who types.
/// </summary>
internal static class ServerNames
{
    // This includes the program's first request, which takes seconds on a busy machine. A server that is down refuses at once.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    public static IEnumerable<CompletionItem> Machines(CompletionContext context) =>
        Ask<GuestRow>(context, "api/agents", machine => [machine.Text(row => row.Name) ?? HostnameOf(machine.As<HostRow>())]);

    public static IEnumerable<CompletionItem> Hosts(CompletionContext context) =>
        Ask<HostRow>(context, "api/agents", machine => [HostnameOf(machine)]);

    public static IEnumerable<CompletionItem> People(CompletionContext context) =>
        Ask<PersonView>(context, "api/people", person => [person.Text(row => row.UserName)]);

    public static IEnumerable<CompletionItem> Tags(CompletionContext context) =>
        Ask<AgentRow>(context, "api/agents", machine => machine.Texts(row => row.Tags));

    public static IEnumerable<CompletionItem> Clusters(CompletionContext context) =>
        Ask<ClusterOverview>(context, "api/clusters", cluster => [cluster.Text(row => row.Name)]);

    public static IEnumerable<CompletionItem> HeldPackages(CompletionContext context) =>
        Ask<HoldView>(context, "api/packages/exceptions", hold => hold.Texts(row => row.PackageNames));

    public static IEnumerable<CompletionItem> Packages(CompletionContext context) =>
        Ask<PendingPackage>(context, "api/updates/packages?per_page=1000", update => [update.Text(row => row.Package)]);

    public static IEnumerable<CompletionItem> Tasks(CompletionContext context) =>
        Ask<PatchView>(context, "api/patches", task => [task.Text(row => row.OperationId)]);

    public static IEnumerable<CompletionItem> Named(CompletionContext context, string path) =>
        Ask<object>(context, path, thing => [NamedThings.NameOf(thing.Document)]);

    public static IEnumerable<CompletionItem> Contexts(CompletionContext context) => Of(context, Credentials.OfThisPerson.Contexts.Keys);

    // A guest has none.
    private static string? HostnameOf(Answer<HostRow> machine) => machine.Text(row => row.Hostname);

    // Names are taken from their fields: reading whole records would make somebody who types wait longer.
    private static IEnumerable<CompletionItem> Ask<T>(CompletionContext context, string path, Func<Answer<T>, IEnumerable<string?>> names)
        where T : class
    {
        if (context is not TextCompletionContext)
        {
            return []; // somebody reads the help
        }

        try
        {
            using var server = CommandLine.ServerOf(context.ParseResult);
            using var patience = new CancellationTokenSource(AnswerTimeout);
            return Of(context,
                Task.Run(() => server.List<T>(path, patience.Token)).GetAwaiter().GetResult().SelectMany(names));
        }
        catch (Exception failure) when (failure is CtlFailure or JsonException or OperationCanceledException)
        {
            return [];
        }
    }

    // A shell puts the word into the command line as it is: one that it would carry out, or that ends there, is none.
    private static IEnumerable<CompletionItem> Of(CompletionContext context, IEnumerable<string?> names) => names.OfType<string>()
        .Where(name => name.StartsWith(context.WordToComplete, StringComparison.OrdinalIgnoreCase) && name.Length > 0
            && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_' or '+'))
        .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Select(name => new CompletionItem(name));
}
