using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Agent.Inventories;

/// <summary>The default entry of a boot loader.</summary>
/// <param name="Release">The kernel's release.</param>
/// <param name="HasImage">True when the loader can find the kernel's image.</param>
/// <param name="HasInitrd">True when the entry names an initrd, and the loader can find it.</param>
internal sealed record BootEntry(string Release, bool HasImage, bool HasInitrd);

/// <summary>Reads a <c>grub.cfg</c> as <c>update-grub</c> writes it.</summary>
internal static partial class GrubMenu
{
    private const string Image = "vmlinuz-";
    private const int MostDepth = 20;

    /// <summary>Finds the entry that GRUB boots by itself; null when that is not a Linux kernel.</summary>
    /// <param name="config">The text of <c>grub.cfg</c>.</param>
    /// <param name="environment">The text of <c>grubenv</c>.</param>
    /// <param name="hasFile">Says whether a file of this name is where the kernels are.</param>
    public static BootEntry? FindDefault(string config, string environment, Func<string, bool> hasFile)
    {
        var menu = Parse(config);
        var chosen = menu;
        foreach (var step in FindDefaultPath(config, environment).Split('>'))
        {
            var isNumber = int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
            chosen = isNumber ? chosen?.Children.ElementAtOrDefault(number) : chosen?.Children.Find(child => child.Names.Contains(step));
        }

        // GRUB takes the first entry when its default doesn't exist.
        chosen ??= menu.Children.FirstOrDefault();
        if (chosen?.Kernel is not { } image || !image.StartsWith(Image, StringComparison.Ordinal))
        {
            return null;
        }

        var release = image[Image.Length..];
        return new(release, hasFile(image), chosen.Initrds.Contains($"initrd.img-{release}") && hasFile($"initrd.img-{release}"));
    }

    private static string FindDefaultPath(string config, string environment)
    {
        if (ReadVariable("next_entry") is { Length: > 0 } once)
        {
            return once;
        }

        var path = DefaultLine().Matches(config).Select(line => line.Groups[1].Value).FirstOrDefault(value => value is not "${next_entry}");
        return (path is "${saved_entry}" ? ReadVariable("saved_entry") : path) ?? "0";

        string? ReadVariable(string name) =>
            environment.Split('\n').FirstOrDefault(line => line.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];
    }

    private static Item Parse(string config)
    {
        var menu = new Item([]);
        var open = new Stack<Item>([menu]);
        foreach (var line in config.Split('\n', StringSplitOptions.TrimEntries).Where(line => !line.StartsWith('#')))
        {
            var words = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (line.EndsWith('{') && open.Count < MostDepth)
            {
                var item = new Item([.. Quoted().Matches(line).Select(text => text.Value[1..^1])]);
                if (words[0] is "menuentry" or "submenu")
                {
                    open.Peek().Children.Add(item);
                }

                open.Push(item);
            }
            else if (line is "}" && open.Count > 1)
            {
                open.Pop();
            }
            else if (words.Length > 1 && words[0] is "linux" or "linuxefi" or "linux16")
            {
                open.Peek().Kernel = Path.GetFileName(words[1].Trim('"', '\''));
            }
            else if (words.Length > 1 && words[0] is "initrd" or "initrdefi" or "initrd16")
            {
                open.Peek().Initrds.AddRange(words.Skip(1).Select(path => Path.GetFileName(path.Trim('"', '\''))));
            }
        }

        return menu;
    }

    [GeneratedRegex("^[ \\t]*set default=\"([^\"\\n]*)\"", RegexOptions.Multiline)]
    private static partial Regex DefaultLine();

    [GeneratedRegex("'[^']*'|\"[^\"]*\"")]
    private static partial Regex Quoted();

    // Its names are its title and its id.
    private sealed record Item(string[] Names)
    {
        public List<Item> Children { get; } = [];

        public List<string> Initrds { get; } = [];

        public string? Kernel { get; set; }
    }
}
