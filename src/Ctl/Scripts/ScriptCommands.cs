using System.CommandLine;
using NannyOrleans.Contracts.Scripts;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Ctl.Scripts;

/// <summary><c>nannyctl script</c>: the scripts that check for updates and install them.</summary>
internal static class ScriptCommands
{
    private const int MostBytes = 700_000; // as JSON it must fit into a request

    private static readonly NamedThings Scripts = new("script");

    private static Column<ScriptView>[] Columns =>
    [
        new("id", row => row.Id) { Title = "name", IsWhole = true },
        new("for") { Value = row => $"{row.Value.PlatformFamily ?? row.Value.OsId} {row.Value.OsVersion}".Trim() },
        new("added_by", row => row.CreatedBy) { Words = row => row.Value.CreatedBy ?? "built in" },
        new("sha256", row => row.Sha256) { IsWhole = true, Rank = 1 },
    ];

    public static Command Build()
    {
        var list = Scripts.List(call => Scripts.Write(call, Columns));
        var show = Scripts.About("show", "Print a script.", async (call, _, path) =>
        {
            Console.Write(Safe.Text((await call.Get<ScriptView>(path)).Value.Content));
            return null;
        });
        var validate = Scripts.About("validate", "Check a script's hash, signature and syntax. Exit code 1: it has a problem.", Validate);
        return CommandLine.Group(
            "script", "List the scripts that install updates, or add your own.", list, show, Add(), validate, Scripts.Delete());
    }

    private static Command Add()
    {
        var fields = new BodyOptions();
        fields.Text("--family", "The family of systems that it is for, such as debian.", "FAMILY", nameof(ScriptRequest.PlatformFamily));
        fields.Text("--os-id", "Or: the ID in /etc/os-release of a system that has no family.", "ID", nameof(ScriptRequest.OsId));
        fields.Text("--os-version", "Only for this version, such as 13.", "VERSION", nameof(ScriptRequest.OsVersion));
        var file = new Option<string>("--file") { Description = "The file with the script.", HelpName = "FILE", Required = true };
        return fields.AddTo(Scripts.About("add", "Add a script of your own. For administrators.", async (call, name, _) =>
        {
            var body = Body.Of(new ScriptRequest(name, Content: Read(call.Parsed.GetRequiredValue(file))));
            await call.Post<ScriptView>(Scripts.Path, fields.Read(call.Parsed, body));
            return $"{name} is added. It runs only on hosts that have custom_scripts: true.";
        }, file));
    }

    private static async Task<string?> Validate(Invocation call, string name, string path)
    {
        var result = (await call.Post<ScriptValidation>($"{path}/validate")).Value;
        var problems = result.Checks.Where(check => check.Result is not CheckResult.Ok)
            .SelectMany(check => new[] { check.Message, check.Advice });
        if (!result.Valid)
        {
            throw new CtlFailure(Sentences.Join([$"{name} is not valid.", .. problems]));
        }

        return $"{name} is valid: its hash, signature and syntax are right.";
    }

    private static string Read(string file)
    {
        try
        {
            using var reader = new StreamReader(file);
            var text = new char[MostBytes];
            var length = reader.ReadBlock(text);
            return length < MostBytes
                ? new(text, 0, length)
                : throw CtlFailure.Usage($"--file: it may have {MostBytes / 1000} kB at most.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CtlFailure.Usage($"--file: {failure.Message}");
        }
    }
}
