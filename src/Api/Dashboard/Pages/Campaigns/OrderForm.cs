using System.Globalization;
using System.Text.Json;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>
/// What a campaign is to do, as somebody fills it in: a text for each field of the API's request. What is as usual is not kept in an address and not sent;
/// what is wrong the API says.
/// </summary>
public sealed class OrderForm
{
    private readonly Dictionary<string, string> values = new(StringComparer.Ordinal);

    private static readonly string[] NotByHand =
    [
        "reboot", "approve_reboots", "security_only", "guests", "guest_tag", "restart_services", "exclusions", "window_end",
        "without_quorum", "restart_ceph", "accept_repository_problems", "limits.patch_seconds", "limits.reboot_seconds",
        "remove_old_kernels", "remove_bad_kernels", "remove_kernel", "debian_security",
    ];

    /// <summary>True when each host is only emptied for a person.</summary>
    public bool IsByHand => this["by_hand"] is "true";

    /// <summary>A field's text.</summary>
    /// <param name="field">Its name in the request, such as <c>limits.gate_seconds</c>.</param>
    public string this[string field]
    {
        get => values.GetValueOrDefault(field) ?? Usual(field);
        set
        {
            if (value == Usual(field))
            {
                values.Remove(field);
            }
            else
            {
                values[field] = value;
            }
        }
    }

    /// <summary>
    /// What an address says of it: <c>field:text</c> for the mode, so that an address is never without it, and for each field that is not
    /// as usual.
    /// </summary>
    public IReadOnlyList<string> Settings =>
        [.. Fields.Where(one => one.Name is "mode" || values.ContainsKey(one.Name)).Select(one => $"{one.Name}:{this[one.Name]}")];

    /// <summary>Reads what an address says. A field that there is none of is passed over.</summary>
    public static OrderForm Read(IEnumerable<string?>? settings)
    {
        var form = new OrderForm();
        foreach (var setting in settings ?? [])
        {
            var at = setting?.IndexOf(':', StringComparison.Ordinal) ?? -1;
            if (at > 0 && Fields.Any(field => field.Name == setting![..at]))
            {
                form[setting![..at]] = setting[(at + 1)..];
            }
        }

        return form;
    }

    /// <summary>The same options as an order that was given before, as the API shows it.</summary>
    public static OrderForm Of(JsonElement order)
    {
        var form = new OrderForm();
        foreach (var field in Fields.Where(field => field.Name is not ("window_end" or "remove_kernel")))
        {
            if (form.Applies(field) && Find(order, field.Name) is { } value)
            {
                form[field.Name] = value;
            }
        }

        if (Find(order, "restarts_no_service") is "true")
        {
            form["restart_services"] = "false";
        }

        return form;

        static string? Find(JsonElement at, string name) =>
            name.Split('.').Aggregate((JsonElement?)at, (inside, part) =>
                inside is { ValueKind: JsonValueKind.Object } one && one.TryGetProperty(part, out var found) ? found : null) switch
            {
                null or { ValueKind: JsonValueKind.Null } => null,
                { ValueKind: JsonValueKind.True } => "true",
                { ValueKind: JsonValueKind.False } => "false",
                { ValueKind: JsonValueKind.Array } list => string.Join(", ", list.EnumerateArray().Select(one => one.GetString())),
                { } other => other.ToString(),
            };
    }

    /// <summary>The request's body.</summary>
    public IReadOnlyDictionary<string, object?> Body()
    {
        var body = new Dictionary<string, object?>(StringComparer.Ordinal) { ["mode"] = this["mode"] };
        foreach (var field in Fields.Where(field => values.ContainsKey(field.Name) && Applies(field)))
        {
            var value = Value(field, values[field.Name]);
            if (field.Name.Split('.') is [var outer, var inner])
            {
                if (!body.TryGetValue(outer, out var inside))
                {
                    body[outer] = inside = new Dictionary<string, object?>(StringComparer.Ordinal);
                }

                ((Dictionary<string, object?>)inside!)[inner] = value;
            }
            else
            {
                body[field.Name] = value;
            }
        }

        return body;
    }

    /// <summary>False for a field that means nothing when a person upgrades the hosts. It is then neither shown nor sent.</summary>
    public bool Applies(OrderField field) => !IsByHand || !NotByHand.Contains(field.Name);

    /// <summary>The field of a name.</summary>
    public static OrderField Field(string name) => Fields.First(field => field.Name == name);

    private static string Usual(string field) => Fields.FirstOrDefault(one => one.Name == field)?.Usual ?? string.Empty;

    // A number that is none is sent as it is: the API says what is wrong with it.
    private static object? Value(OrderField field, string text) => field.Kind switch
    {
        OrderFieldKind.Seconds => int.TryParse(text.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds) ? seconds : text.Trim().Length is 0 ? null : text,
        OrderFieldKind.Switch => text is "true",
        OrderFieldKind.Names => text.Split([',', ' ', '\n', '\r', '\t'], StringSplitOptions.RemoveEmptyEntries),
        _ => text.Trim().Length is 0 ? null : text.Trim(),
    };

    /// <summary>All fields, in the order in which they are asked for.</summary>
    public static IReadOnlyList<OrderField> Fields { get; } =
    [
        new("mode", "Work", "dry-run", OrderFieldKind.Choice, "A check changes nothing.")
        {
            Choices = [("dry-run", "check for updates"), ("apply", "install updates")],
        },
        new("by_hand", "Who updates the nodes", "false", OrderFieldKind.Switch, "Each node is drained, and then it waits for you.")
        {
            Choices = [("false", "the rolling update"), ("true", "a user")],
        },
        new("reboot", "Reboot a node", "if-needed", OrderFieldKind.Choice, "A new kernel needs it, for example.")
        {
            Choices = [("if-needed", "if it needs it"), ("always", "always"), ("never", "never")],
        },
        new("approve_reboots", "Approval of reboots", "false", OrderFieldKind.Switch, "It waits before each reboot.")
        {
            Choices = [("false", "not needed"), ("true", "a user approves each")],
        },
        new("on_failure", "If a node fails", "stop", OrderFieldKind.Choice, "What was changed for it is put back.")
        {
            Choices = [("stop", "halt and wait"), ("skip-node", "go on with the next")],
        },
        new("drain", "Guests of a node that reboots", "migrate", OrderFieldKind.Choice, "What can't migrate is shut down.")
        {
            Choices = [("migrate", "migrate"), ("shutdown", "shut down"), ("leave", "leave")],
        },
        new("remove_snapshots", "Snapshots that keep a guest from migrating", "false", OrderFieldKind.Switch, "Only those of NannyOrleans.")
        {
            Choices = [("false", "keep them"), ("true", "remove them before the migration")],
        },
        new("security_only", "Updates", "false", OrderFieldKind.Switch, "On nodes and guests.")
        {
            Choices = [("false", "all"), ("true", "only security updates")],
        },
        new("guests", "Guests to update", "none", OrderFieldKind.Choice, "They go before their host.")
        {
            Choices = [("none", "none"), ("tagged", "those with a tag"), ("all", "all that run")],
        },
        new("guest_tag", "Tag of those guests", "", OrderFieldKind.Text, "Only for “those with a tag”."),
        new("restart_services", "Services in those guests", "", OrderFieldKind.Switch, "Those that use outdated libraries after the update.")
        {
            Choices = [("", "as each guest is set up"), ("true", "restart them"), ("false", "only if a group asks")],
        },
        new("exclusions", "Skip these packages", "", OrderFieldKind.Names, "Names or patterns with *, separated by commas."),
        new("nodes", "Nodes, in this order", "", OrderFieldKind.Names, "Separated by commas. Empty: all, in the best order."),
        new("canary", "Test on this node first", "", OrderFieldKind.Text, "It is watched before the next one begins."),
        new("soak_seconds", "Watch it for", "3600", OrderFieldKind.Seconds, "Seconds, 0 to 604800."),
        new("window_end", "End of the window", "", OrderFieldKind.Text, "No node begins after it."),
        new("without_quorum", "If a reboot would cost quorum", "stop", OrderFieldKind.Choice, "As with two nodes and no QDevice.")
        {
            Choices = [("stop", "don't start"), ("patch-only", "update, but don't reboot")],
        },
        new("ha_pinned", "HA services that can't migrate", "refuse", OrderFieldKind.Choice, "Such as a container with a bind mount.")
        {
            Choices = [("refuse", "don't reboot their host"), ("stop", "have HA stop and start them")],
        },
        new("ceph_flags", "Ceph's noout flag", "true", OrderFieldKind.Switch, "It keeps Ceph from moving data.")
        {
            Choices = [("true", "set it while a node reboots"), ("false", "leave it alone")],
        },
        new("restart_ceph", "Outdated Ceph daemons, if nodes never reboot", "false", OrderFieldKind.Switch, "No guest migrates for it.")
        {
            Choices = [("false", "leave it"), ("true", "restart the daemons")],
        },
        new("remove_old_kernels", "Old kernels", "false", OrderFieldKind.Switch, "Those that apt no longer needs.")
        {
            Choices = [("false", "keep them"), ("true", "remove them")],
        },
        new("remove_bad_kernels", "A bad new kernel", "false", OrderFieldKind.Switch, "It can't be configured, or fails its trial boot.")
        {
            Choices = [("false", "keep it"), ("true", "remove and hold it")],
        },
        new("remove_kernel", "Revert this kernel instead of updating", "", OrderFieldKind.Text, "Such as 7.0.14-1-pve, or newest."),
        new("debian_security", "Proxmox packages", "false", OrderFieldKind.Switch, "Without them, nothing reboots.")
        {
            Choices = [("false", "include them"), ("true", "only Debian's security fixes")],
        },
        new("accept_warnings", "Accept these warnings", "", OrderFieldKind.Names, "Of Ceph, ZFS or the next boot. The plan names them."),
        new("accept_repository_problems", "Nodes with repository problems", "false", OrderFieldKind.Switch,
            "Such as a missing subscription.")
        {
            Choices = [("false", "wait"), ("true", "update anyway")],
        },
        new("limits.gate_seconds", "Wait for checks", "1800", OrderFieldKind.Seconds, "Seconds, then it halts.") { IsRare = true },
        new("limits.patch_seconds", "Update of a node or its guests", "7200", OrderFieldKind.Seconds, "Seconds at most.") { IsRare = true },
        new("limits.drain_seconds", "Migrating guests", "1800", OrderFieldKind.Seconds, "Seconds at most.") { IsRare = true },
        new("limits.reboot_seconds", "A reboot", "1800", OrderFieldKind.Seconds, "Seconds at most.") { IsRare = true },
        new("limits.switch_seconds", "Maintenance mode, Ceph's flag", "300", OrderFieldKind.Seconds, "Seconds at most.") { IsRare = true },
        new("limits.settle_seconds", "Verify a node for", "60", OrderFieldKind.Seconds, "Seconds.") { IsRare = true },
    ];
}

/// <summary>A field of the form.</summary>
/// <param name="Name">As the API calls it, and so its errors.</param>
/// <param name="Label">As people call it.</param>
/// <param name="Usual">What holds when nothing is said.</param>
/// <param name="Kind">What goes in.</param>
/// <param name="Hint">For a person.</param>
public sealed record OrderField(string Name, string Label, string Usual, OrderFieldKind Kind, string Hint)
{
    /// <summary>What can be chosen; null for what is typed.</summary>
    public IReadOnlyList<(string Value, string Text)>? Choices { get; init; }

    /// <summary>Whether few need it.</summary>
    public bool IsRare { get; init; }
}

/// <summary>What goes into a field.</summary>
public enum OrderFieldKind
{
    /// <summary>One of some words.</summary>
    Choice,

    /// <summary>Yes or no.</summary>
    Switch,

    /// <summary>A text.</summary>
    Text,

    /// <summary>Names with commas or spaces between.</summary>
    Names,

    /// <summary>A number of seconds.</summary>
    Seconds,
}
