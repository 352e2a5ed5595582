using System.Text;
using NannyOrleans.Grains.Scripts;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The scripts as the server sends them.</summary>
internal static class CatalogueScript
{
    /// <summary>Those of package managers, images, applications and releases.</summary>
    public static IEnumerable<string> All => ScriptCatalogue.All.Select(script => script.Reference.Name[..^"-update.sh".Length]);

    /// <summary>One file of <c>src/Scripts</c>.</summary>
    public static string ReadPart(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", name));

    /// <summary>One of them.</summary>
    public static string Of(string family) => Encoding.UTF8.GetString(ScriptCatalogue.Find($"{family}-update.sh")!.Content.Span);
}
