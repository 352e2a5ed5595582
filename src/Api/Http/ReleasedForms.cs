using System.ComponentModel;
using System.Text.Json.Serialization.Metadata;

namespace NannyOrleans.Api.Http;

/// <summary>
/// The forms that the bodies of <c>PUT</c> have had. A program that reads a thing and saves it drops the fields that its release did not
/// have. So a body is read in the oldest form that has all its fields, and the fields of later forms keep their stored values. But in
/// 83b182da, leaving a field out removed it. So its fields stay only for a body that is plainly an earlier client's read-and-save.
/// </summary>
internal static class ReleasedForms
{
    /// <summary>
    /// The field by which a body says that it leaves nothing out by mistake. Answers have it, and the OpenAPI document does not. So it
    /// comes back from programs that keep fields they do not know, such as every <c>nannyctl</c>, and never from a generated client.
    /// </summary>
    public const string Whole = "whole";

    // By the schema's name: the fields of its first release, then those that each later one has added. Any other field is newer than all.
    private static readonly Dictionary<string, string[][]> Forms = new()
    {
        ["ScheduleSpec"] =
        [
            [
                "name", "action", "options", "filter", "groups", "clusters", "when", "time_zone", "window_minutes", "at_end",
                "approval_hours", "follows", "enabled",
            ],
            ["tags", "pools", "names", "download_hours"],
        ],
        ["GroupSpec"] =
        [
            ["name", "filter", "tags", "pools", "held_packages", "max_unavailable", "after", "stop_after_failures"],
            ["names", "restart_services"],
        ],
        ["Protection"] =
        [
            [
                "method", "need", "rollback", "rollback_minutes", "keep_days", "memory", "storage", "backup_hours", "settle_seconds",
                "tries", "probes", "ignore",
            ],
            ["look_again_seconds", "never_restart"],
            ["keep_backups"],
            ["revert"],
        ],
        ["AlertLimits"] =
        [
            ["load_percent", "memory_percent", "disk_percent", "minutes", "security_days", "other_days", "backup_days"],
            ["exploited_days"],
        ],
        ["NotificationRule"] =
        [
            ["severity", "targets", "digest", "time_zone", "wait_seconds", "kinds", "clusters", "groups"], [], [], ["group_recoveries"],
        ],
        ["GuestSettings"] =
        [
            ["guest_agent", "allow_commands", "ask_forges", "applications", "before", "after"], [], ["ask_registries"],
            ["minimum_age_days"],
        ],
    };

    /// <summary>True for a type that has more fields than in its first release, or may get them.</summary>
    public static bool Has(Type type) => Forms.ContainsKey(type.Name);

    /// <summary>Adds <see cref="Whole"/> to the contract of such a type. It is written where a field of a later form is set.</summary>
    public static void AddWhole(JsonTypeInfo type)
    {
        if (!Has(type.Type))
        {
            return;
        }

        var later = Unnamed(type, sent: []);
        var whole = type.CreateJsonPropertyInfo(typeof(bool), Whole);
        whole.Get = settings => later.Any(field => IsSet(field, settings));
        whole.Set = (_, _) => { };
        whole.ShouldSerialize = (_, value) => value is true;
        type.Properties.Add(whole);
    }

    /// <summary>The fields of the forms that came after that of a body.</summary>
    /// <param name="type">The body's contract.</param>
    /// <param name="sent">The names of its fields, also of those that are null.</param>
    public static JsonPropertyInfo[] Unnamed(JsonTypeInfo type, IEnumerable<string> sent)
    {
        var forms = Forms[type.Type.Name];
        var sentForm = sent.Where(name => !name.Equals(Whole, StringComparison.OrdinalIgnoreCase)).Select(FormOf).DefaultIfEmpty().Max();
        var fields = type.Properties.Where(field => field is { Name: not Whole, Get: not null, Set: not null });
        return [.. fields.Where(field => FormOf(field.Name) > sentForm)];

        int FormOf(string name) => forms.TakeWhile(form => !form.Contains(name, StringComparer.OrdinalIgnoreCase)).Count();
    }

    /// <summary>True for a body that names all fields of the first form, as a generated client does that sends back an answer.</summary>
    public static bool NamesFirstForm(Type type, IEnumerable<string> sent)
    {
        // A schedule's answer has so many other fields that it is recognised even if the client leaves out nulls.
        string[] optional = type.Name is "ScheduleSpec" ? ["filter", "approval_hours", "follows"] : [];
        return !Forms[type.Name][0].Except(optional).Except(sent, StringComparer.OrdinalIgnoreCase).Any();
    }

    /// <summary>
    /// True for a field that 83b182da has removed when a body left it out. Also for <c>quiet</c>, because a program that writes a rule
    /// expects all the alerts that it selects.
    /// </summary>
    public static bool GoesWhenLeftOut(Type type, string field) =>
        field is "quiet" || Forms[type.Name].Take(2).Any(form => form.Contains(field));

    /// <summary>True when a field has a value, and not the one that it has by itself.</summary>
    public static bool IsSet(JsonPropertyInfo field, object settings)
    {
        if (field.Get!(settings) is not { } value)
        {
            return false;
        }

        var usual = field.AttributeProvider?.GetCustomAttributes(typeof(DefaultValueAttribute), inherit: false).FirstOrDefault();
        return !value.Equals((usual as DefaultValueAttribute)?.Value);
    }
}

/// <summary>A feature of requests whose bodies are made by this release, and so are whole: those of the dashboard.</summary>
internal sealed class WholeBodies;
