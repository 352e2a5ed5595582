using System.Globalization;
using System.Text.RegularExpressions;
using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Guests;

/// <summary>What `pct create` does to cron's files: root's lines get random minutes, so dpkg takes them for changed.</summary>
internal static partial class CronMinutes
{
    /// <summary>Writes the changed files into the container's own directory. Its layers stay as they are.</summary>
    /// <param name="upper">What the container has written.</param>
    /// <param name="layers">Its layers, the first on top.</param>
    /// <param name="owner">Its root, as this machine numbers users.</param>
    public static void Scatter(string upper, string[] layers, uint owner)
    {
        var names = layers.Select(layer => $"{layer}/etc/cron.d").Where(Directory.Exists).SelectMany(Directory.EnumerateFiles)
            .Select(file => Path.GetFileName(file))
            .Where(name => name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'));
        foreach (var path in names.Distinct().Select(name => $"etc/cron.d/{name}").Prepend("etc/crontab"))
        {
            // A layer hides a file with a device, which has no length.
            var top = layers.Select(layer => new FileInfo($"{layer}/{path}")).FirstOrDefault(file => file.Exists);
            if (top is not { Length: > 0, LinkTarget: null }) { continue; }
            var text = File.ReadAllText(top.FullName);
            if (!MinuteOfRoot().IsMatch(text)) { continue; }

            var own = $"{upper}/{path}";
            var folder = Directory.CreateDirectory(Path.GetDirectoryName(own)!);
            File.WriteAllText(own, MinuteOfRoot().Replace(text, minute => Another(minute.Value)));
            File.SetUnixFileMode(own, top.UnixFileMode);
            Native.ChangeOwner(folder.FullName, owner);
            Native.ChangeOwner(own, owner);
        }
    }

    // Never the same one: a test must not depend on luck.
    private static string Another(string minute) =>
        ((int.Parse(minute, CultureInfo.InvariantCulture) + Random.Shared.Next(1, 59)) % 59).ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^[0-9]+(?=([ \t]+\S+){4}[ \t]+root[ \t]+\S)", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex MinuteOfRoot();
}
