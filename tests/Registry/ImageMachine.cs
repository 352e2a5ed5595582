using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace NannyOrleans.Tests.Registry;

/// <summary>
/// Runs the real registry.sh with the real curl or wget, in a directory that stands for a machine. Its engine only answers "info" and
/// the age of an image, and names the test's registry as its proxy: so no request can leave loopback.
/// </summary>
internal sealed class ImageMachine : IDisposable
{
    private const string Answers = """if [ "$1" = info ]; then cat "$HOME/info"; else cat "$HOME/built"; fi""";

    private static readonly string[] Tools =
    [
        "base64", "cat", "cut", "date", "df", "grep", "id", "mkdir", "mktemp", "mv", "paste", "rm", "sed", "sha256sum", "tail",
        "timeout", "tr", "wc",
    ];

    private readonly string root = Directory.CreateTempSubdirectory("images-").FullName;
    private readonly string proxy;

    public ImageMachine(CountingRegistry registry, string? client = "curl")
    {
        proxy = $"http://{registry.Host}";
        Directory.CreateDirectory($"{root}/bin");
        foreach (var tool in Tools.Append(client).OfType<string>())
        {
            File.CreateSymbolicLink($"{root}/bin/{tool}", $"/usr/bin/{tool}");
        }

        // A run of the tests may have put another awk first in its PATH.
        var awk = Environment.GetEnvironmentVariable("PATH")!.Split(':').Select(directory => $"{directory}/awk").First(File.Exists);
        Program("awk", $"exec '{awk}' \"$@\"");
        Program("docker", Answers);
        Program("podman", Answers);
        Built(daysAgo: 1);
        Info(new { });
    }

    public string Engine { get; init; } = "docker";

    public int Seconds { get; init; } = 120;

    public void Info(object registryConfig, object? registries = null) =>
        Write("info", JsonSerializer.Serialize(new { RegistryConfig = registryConfig, HttpProxy = proxy, HttpsProxy = proxy, registries }));

    /// <summary>Sets the age of all its images.</summary>
    public void Built(int daysAgo) => Write("built", $"{DateTimeOffset.UtcNow.AddDays(-daysAgo):O}");

    public void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{root}/{path}")!);
        File.WriteAllText($"{root}/{path}", text);
    }

    public void Program(string name, string body)
    {
        Write($"bin/{name}", $"#!/bin/sh\n{body}\n");
        if (OperatingSystem.IsLinux())
        {
            File.SetUnixFileMode($"{root}/bin/{name}", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>A check of these images, each given as the arguments of ask_registry.</summary>
    public async Task<ImageCheck> Check(IEnumerable<string> images, IEnumerable<string>? facts = null, string before = "")
    {
        var parts = ((string[])["common.sh", "applications.sh", "registry.sh", "image-tags.sh"])
            .Select(name => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", name)));
        var script = string.Concat(parts) + $$"""
            ask() {
                ask_registry "$2" "$3" "$4" "${5:-}"
                note_item "compose:shop/$1" "$image_state" "$image_installed" "$image_newest" "$2" '' "$image_reason"
            }
            take_proxies() { :; }
            find_tag_line() { :; }
            main() {
                begin_applications compose --dry-run
                engine={{Engine}} registry_root=$HOME registry_seconds={{Seconds}}
                {{before}}
                {{string.Join('\n', images.Select((image, index) => $"ask {index} {image}"))}}
                make_plan
                note_newer_tags
                finish_registry
                finish 0
            }
            { main </dev/null; exit; }

            """;
        var start = new ProcessStartInfo("/bin/sh", ["-s"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["PATH"] = $"{root}/bin";
        start.Environment["HOME"] = root;
        start.Environment["http_proxy"] = proxy;
        start.Environment["https_proxy"] = proxy;
        start.Environment["NANNY_MANIFESTS"] = string.Join(',', facts ?? []);
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEndAsync();
        var log = shell.StandardError.ReadToEndAsync();
        await shell.StandardInput.WriteAsync(script);
        shell.StandardInput.Close();
        await shell.WaitForExitAsync();

        // Nothing else is logged: no password, and no complaint of a shell.
        Assert.Equal("nanny-patch: started\n", await log);
        return new(await output);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);
}

internal sealed record ImageCheck(string Document)
{
    public string[] States => Members("state");

    public string[] Reasons => Members("reason");

    /// <summary>The values of each item's newer tag, with blanks between them.</summary>
    public string[] NewerTags =>
    [
        .. JsonNode.Parse(Document)!["applications"]!.AsArray()
            .Select(item => string.Join(' ', item!["newer_tag"]?.AsObject().Select(member => member.Value) ?? [])),
    ];

    private string[] Members(string name)
    {
        using var parsed = JsonDocument.Parse(Document);
        var items = parsed.RootElement.GetProperty("applications").EnumerateArray();
        return [.. items.Select(item => item.TryGetProperty(name, out var member) ? member.GetString()! : "")];
    }
}
