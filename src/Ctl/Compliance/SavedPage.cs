using System.Text;
using System.Text.RegularExpressions;

namespace NannyOrleans.Ctl.Compliance;

/// <summary>Puts a page's style sheets and logo into the page, so that the saved file needs no server.</summary>
internal static partial class SavedPage
{
    /// <summary>Writes the page with what it refers to on its own server.</summary>
    /// <param name="path">The page.</param>
    /// <param name="download">Copies a document of the server.</param>
    /// <param name="destination">Where to.</param>
    public static async Task Write(string path, Func<string, Stream, Task> download, Stream destination)
    {
        var page = await Text(path);
        foreach (var link in StyleSheet().Matches(page).DistinctBy(link => link.Value))
        {
            page = page.Replace(link.Value, $"<style>{await Text(link.Groups["path"].Value)}</style>", StringComparison.Ordinal);
        }

        foreach (var picture in Picture().Matches(page).DistinctBy(picture => picture.Value))
        {
            var content = Convert.ToBase64String(Encoding.UTF8.GetBytes(await Text(picture.Groups["path"].Value)));
            page = page.Replace(picture.Value, $"<img src=\"data:image/svg+xml;base64,{content}\"", StringComparison.Ordinal);
        }

        await destination.WriteAsync(Encoding.UTF8.GetBytes(page));

        async Task<string> Text(string document)
        {
            using var bytes = new MemoryStream();
            await download(document, bytes);
            return Encoding.UTF8.GetString(bytes.ToArray());
        }
    }

    // Only paths below the server: the request carries this person's token.
    [GeneratedRegex("""<link rel="stylesheet" href="/(?<path>([a-z-]+/)*[a-z-]+\.css)">""")]
    private static partial Regex StyleSheet();

    [GeneratedRegex("<img src=\"/(?<path>[a-z-]+\\.svg)\"")]
    private static partial Regex Picture();
}
