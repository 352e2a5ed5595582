using System.Globalization;
using NannyOrleans.Readers;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace NannyOrleans.Agent.Configuration;

/// <summary>The agent's configuration file. A value that is left blank is as good as absent.</summary>
/// <param name="ApiUrls"><c>api_url</c>: the server, http or https; or several of one installation, as a list or parted by commas or spaces.</param>
/// <param name="ProxmoxMode"><c>proxmox_mode</c>; null when absent: look whether this is a Proxmox VE host.</param>
/// <param name="GuestDiscoveryInterval"><c>guest_discovery_interval</c>, in seconds or with a unit: 10 s to a day, 300 s when absent.</param>
/// <param name="MetricsInterval"><c>metrics_interval</c>, in seconds or with a unit: 5 s to an hour, 30 s when absent.</param>
internal sealed record AgentConfig(IReadOnlyList<Uri> ApiUrls, bool? ProxmoxMode, TimeSpan GuestDiscoveryInterval, TimeSpan MetricsInterval)
{
    /// <summary><c>container_probe</c>: <c>lxc-attach</c>, also when absent, or <c>pct</c>.</summary>
    public ContainerProbe ContainerProbe { get; init; }

    /// <summary><c>custom_scripts</c>: whether scripts that the server's administrators added may run here; false when absent.</summary>
    public bool CustomScripts { get; init; }

    /// <summary><c>update_commands</c>: whether unsigned commands and helper scripts may run in guests; false when absent.</summary>
    public bool UpdateCommands { get; init; }

    /// <summary><c>watch_only</c>: whether all that changes a machine is refused; false when absent. It can't be left blank.</summary>
    public bool WatchOnly { get; init; }

    /// <summary><c>mail_without_server</c>: whether root is mailed after a day without a server; null when absent.</summary>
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
        bool? updateCommands = null;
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
        "mail_without_server", "update_commands", "watch_only",
    ];
}

/// <summary>The configuration cannot be used. The message has a line for each thing that is wrong.</summary>
internal sealed class ConfigException(IReadOnlyList<string> problems) : Exception(string.Join('\n', problems));
