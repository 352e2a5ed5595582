using System.Globalization;
using NannyOrleans.Readers;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace NannyOrleans.Agent.Configuration;

/// <summary>The agent's configuration file. A value that is left blank is as good as absent. What is to be detected is null.</summary>
/// <setting name="api_url" default="none, it is required">
/// The server's address, with http or https. It can name several servers of one installation, as a list or separated by commas. The agents
/// spread over them, and try the next when one fails. When you change this list, keep one old address in it, or register the host again. A
/// change from <c>http://</c> to <c>https://</c> with the same host name needs neither.
/// </setting>
/// <setting name="proxmox_mode" default="detected"><c>true</c> or <c>false</c>: whether this machine is a Proxmox VE host.</setting>
/// <setting name="guest_discovery_interval" default="`300`">
/// How often the guests are read: seconds, or a time such as <c>5m</c>. From 10 seconds to one day.
/// </setting>
/// <setting name="metrics_interval" default="`30`">
/// How often load and memory are reported: seconds, or a time such as <c>1m</c>. From 5 seconds to one hour.
/// </setting>
internal sealed record AgentConfig(IReadOnlyList<Uri> ApiUrls, bool? ProxmoxMode, TimeSpan GuestDiscoveryInterval, TimeSpan MetricsInterval)
{
    /// <setting name="container_probe" default="`lxc-attach`">
    /// How the agent enters a container for discovery, health checks, update checks and downloads. <c>pct</c> uses <c>pct exec</c>,
    /// which takes a second or two each time. Installations always use <c>pct exec</c>.
    /// </setting>
    public ContainerProbe ContainerProbe { get; init; }

    /// <setting name="custom_scripts" default="`false`">
    /// Whether this host runs update scripts and probe commands that the server's administrators have added.
    /// </setting>
    public bool CustomScripts { get; init; }

    /// <setting name="update_commands" default="`false`">
    /// Whether unsigned commands may run as root in this host's guests, or on this machine: helper scripts, update commands of
    /// applications, and commands before and after an update. <c>nannyagent set</c> writes it for you.
    /// </setting>
    public bool UpdateCommands { get; init; }

    /// <setting name="boot_once" default="`false`">
    /// Whether this node boots a new kernel only once at first, and falls back to the running one if that fails. This changes the boot
    /// loader's configuration for the duration of the reboot. <c>nannyagent set</c> checks the boot loader, and writes it for you.
    /// </setting>
    public bool BootOnce { get; init; }

    /// <setting name="watch_only" default="`false`">
    /// Whether this host only reports and checks, and refuses all that changes a machine. It can't be left blank. <c>nannyagent set</c>
    /// writes it for you.
    /// </setting>
    public bool WatchOnly { get; init; }

    /// <setting name="mail_without_server" default="`true` on a Proxmox VE host, else `false`">
    /// Whether root gets a mail after a day without a server.
    /// </setting>
    public bool? MailWithoutServer { get; init; }

    /// <summary>Where it is unless said otherwise.</summary>
    public const string DefaultPath = "/etc/nannyagent/config.yml";

    private const string SyntaxCure = "write each line as key: value, close each quote and bracket, and begin a comment with #";

    /// <summary>Reads the file.</summary>
    /// <exception cref="ConfigException">It is missing, or something in it is wrong; the message names every place.</exception>
    public static AgentConfig Load(string path)
    {
        try
        {
            return Parse(path, SavedText.Decode(File.ReadAllBytes(path)));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigException([$"{path}: there is no such file; it needs at least one line: api_url: https://your-server"]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException([$"{path}: {e.Message}"]);
        }
    }

    /// <summary>Reads a configuration's text; <paramref name="path"/> is for the messages.</summary>
    /// <exception cref="ConfigException">Something is wrong; the message names every place as <c>file:line:column: key: what</c>.</exception>
    public static AgentConfig Parse(string path, string text)
    {
        var problems = new List<string>();
        IReadOnlyList<Uri> apiUrls = [];
        bool? proxmoxMode = null, customScripts = null;
        bool? mailWithoutServer = null;
        bool? updateCommands = null, bootOnce = null;
        var watchOnly = false;
        var probe = ContainerProbe.LxcAttach;
        TimeSpan discovery = TimeSpan.FromSeconds(300), metrics = TimeSpan.FromSeconds(30);
        foreach (var (key, value, at) in Entries(path, new TypedText(text, Keys), problems))
        {
            var error = key switch
            {
                "api_url" => ServerUrl.ParseAll(value, out apiUrls),
                _ when !Keys.Contains(key) => $"there is no such key; the keys are {string.Join(", ", Keys)}",
                "watch_only" => TypedValue.StrictBoolean(value, out watchOnly),
                _ when value.Length is 0 => null,
                "proxmox_mode" => TypedValue.Boolean(value, out proxmoxMode),
                "guest_discovery_interval" => TypedValue.Time(value, 10, 86400, ref discovery),
                "metrics_interval" => TypedValue.Time(value, 5, 3600, ref metrics),
                "mail_without_server" => TypedValue.Boolean(value, out mailWithoutServer),
                "update_commands" => TypedValue.Boolean(value, out updateCommands),
                "boot_once" => TypedValue.Boolean(value, out bootOnce),
                "container_probe" => Probe(value, out probe),
                _ => TypedValue.Boolean(value, out customScripts),
            };
            if (error is not null)
            {
                problems.Add($"{path}:{at}: {PlainText.Of(key, 80)}: {error}");
            }
        }

        if (apiUrls.Count is 0 && problems.Count is 0)
        {
            problems.Add($"{path}:1:1: api_url: is required, such as https://nanny.example.com");
        }

        if (problems.Count > 0)
        {
            throw new ConfigException(problems);
        }

        return new(apiUrls, proxmoxMode, discovery, metrics)
        {
            ContainerProbe = probe,
            CustomScripts = customScripts ?? false,
            UpdateCommands = updateCommands ?? false,
            BootOnce = bootOnce ?? false,
            WatchOnly = watchOnly,
            MailWithoutServer = mailWithoutServer,
        };
    }

    // YamlDotNet's event stream, not its deserializer: that one needs reflection, and its errors do not name a key's place.
    private static List<(string Key, string Value, string At)> Entries(string path, TypedText text, List<string> problems)
    {
        var entries = new List<(string, string, string)>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            var parser = new Parser(new StringReader(text.Yaml));
            parser.Consume<StreamStart>();
            if (parser.TryConsume<StreamEnd>(out _))
            {
                return entries;
            }

            parser.Consume<DocumentStart>();
            if (!parser.TryConsume<MappingStart>(out _))
            {
                problems.Add($"{path}:{Place(parser.Current!.Start)}: expected lines of the form key: value");
                return entries;
            }

            while (!parser.TryConsume<MappingEnd>(out _))
            {
                if (!parser.TryConsume<Scalar>(out var key))
                {
                    problems.Add($"{path}:{Place(parser.Current!.Start)}: expected a key");
                    parser.SkipThisAndNestedEvents();
                    parser.SkipThisAndNestedEvents();
                    continue;
                }

                var name = Keys.FirstOrDefault(known => TypedValue.IsName(key.Value, known)) ?? key.Value;
                var fresh = seen.Add(name);
                if (!fresh)
                {
                    problems.Add($"{path}:{Place(key.Start)}: {PlainText.Of(name, 80)}: is there twice");
                }

                if (name is "api_url" && parser.TryConsume<SequenceStart>(out var list))
                {
                    if (Items(parser) is not { } items)
                    {
                        problems.Add($"{path}:{Place(list.Start)}: api_url: must be a list of URLs");
                    }
                    else if (fresh)
                    {
                        entries.Add((name, items, Place(list.Start)));
                    }
                }
                else if (!parser.TryConsume<Scalar>(out var value))
                {
                    problems.Add($"{path}:{Place(parser.Current!.Start)}: {PlainText.Of(name, 80)}: must be a single value");
                    parser.SkipThisAndNestedEvents();
                }
                else if (IsMarked(key) || IsMarked(value))
                {
                    problems.Add($"{path}:{Place(key.Start)}: {PlainText.Of(name, 80)}: has a ! or &; remove it, or begin the line with #");
                }
                else if (fresh)
                {
                    entries.Add((name, TypedValue.Trim(value.Value), Place(value.Value.Length is 0 ? key.Start : value.Start)));
                }
            }

            parser.Consume<DocumentEnd>();
            if (!parser.TryConsume<StreamEnd>(out _))
            {
                problems.Add($"{path}:{Place(parser.Current!.Start)}: only one document is read; remove the line ---");
            }
        }
        catch (YamlException e)
        {
            problems.Add($"{path}:{Place(e.End)}: {PlainText.Of(e.Message).TrimEnd('.')}; {SyntaxCure}");
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or FormatException or OverflowException)
        {
            // The scanner has no exception of its own for some brackets and escapes.
            problems.Add($"{path}:1:1: this is not valid YAML; {SyntaxCure}");
        }

        return entries;

        string Place(Mark mark) => string.Create(CultureInfo.InvariantCulture, $"{mark.Line}:{text.Column(mark.Line, mark.Column)}");
    }

    // "! true" is true for YAML, and may be meant as its opposite.
    private static bool IsMarked(Scalar scalar) =>
        !scalar.Anchor.IsEmpty || !(scalar.Tag.IsEmpty || scalar.Tag.Value.StartsWith("tag:yaml.org,2002:", StringComparison.Ordinal));

    /// <summary>A list's items in one text; null when one of them is no single value.</summary>
    private static string? Items(Parser parser)
    {
        var (items, wrong) = (new List<string>(), false);
        while (!parser.TryConsume<SequenceEnd>(out _))
        {
            if (parser.TryConsume<Scalar>(out var item))
            {
                items.Add(item.Value);
            }
            else
            {
                wrong = true;
                parser.SkipThisAndNestedEvents();
            }
        }

        return wrong ? null : string.Join(' ', items);
    }

    private static string? Probe(string text, out ContainerProbe probe)
    {
        probe = TypedValue.IsName(text, "pct") ? ContainerProbe.Pct : ContainerProbe.LxcAttach;
        return probe is ContainerProbe.Pct || TypedValue.IsName(text, "lxc-attach") ? null : $"'{PlainText.Of(text, 80)}' is neither lxc-attach nor pct";
    }

    private static readonly string[] Keys =
    [
        "api_url", "proxmox_mode", "guest_discovery_interval", "metrics_interval", "container_probe", "custom_scripts",
        "mail_without_server", "update_commands", "watch_only", "boot_once",
    ];
}

/// <summary>The configuration cannot be used. The message has a line for each thing that is wrong.</summary>
internal sealed class ConfigException(IReadOnlyList<string> problems) : Exception(string.Join('\n', problems));
