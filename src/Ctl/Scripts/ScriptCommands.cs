using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Scripts;

/// <summary><c>nannyctl script</c>: the scripts that check for updates and install them.</summary>
internal static class ScriptCommands
{
    private const int MostBytes = 700_000; // as JSON it must fit into a request

    private static readonly NamedThings Scripts = new("script");

    public static Command Build()
    {
        var list = Scripts.List(
            Column.Of("id") with { Title = "name", IsWhole = true },
            new("for", row => $"{row["platform_family"] ?? row["os_id"]} {row["os_version"]}".Trim()),
            new("added_by", row => row["created_by"]) { Words = row => Listing.Plain(row["created_by"]) ?? "built in" },
            Column.Of("sha256", 1) with { IsWhole = true });
        var show = Scripts.About("show", "Print a script.", async (call, _, path) =>
        {
            Console.Write(Safe.Text(Listing.Plain((await call.Get<JsonObject>(path))["content"])));
            return null;
        });
        var validate = Scripts.About("validate", "Check a script's hash, signature and syntax. Exit code 1: it has a problem.", Validate);
        return CommandLine.Group(
            "script", "List the scripts that install updates, or add your own.", list, show, Add(), validate, Scripts.Delete());
    }

    private static Command Add()
    {
        var fields = new BodyOptions();
        fields.Text("--family", "The family of systems that it is for, such as debian.", "FAMILY", "platform_family");
        fields.Text("--os-id", "Or: the ID in /etc/os-release of a system that has no family.", "ID", "os_id");
        fields.Text("--os-version", "Only for this version, such as 13.", "VERSION", "os_version");
        var file = new Option<string>("--file") { Description = "The file with the script.", HelpName = "FILE", Required = true };
        return fields.AddTo(Scripts.About("add", "Add a script of your own. For administrators.", async (call, name, _) =>
        {
            var body = new JsonObject { ["name"] = name, ["content"] = Read(call.Parsed.GetRequiredValue(file)) };
            await call.Post(Scripts.Path, fields.Read(call.Parsed, body));
            return $"{name} is added. It runs only on hosts that have custom_scripts: true.";
        }, file));
    }

    private static async Task<string?> Validate(Invocation call, string name, string path)
    {
        var result = await call.Post($"{path}/validate");
        var problems = result["checks"]!.AsArray().Where(check => Listing.Plain(check!["result"]) is not "ok")
            .SelectMany(check => new[] { Listing.Plain(check!["message"]), Listing.Plain(check["advice"]) });
        if (result["valid"]?.GetValue<bool>() is not true)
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
