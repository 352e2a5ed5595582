using YamlDotNet.RepresentationModel;

namespace NannyOrleans.Api.Tests.Telemetry;

/// <summary>The recipes in <c>deploy/monitoring</c>.</summary>
internal static class Recipes
{
    /// <summary>The server in the recipes.</summary>
    public const string Host = "nanny.example.com";

    public static string Repository =>
        AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];

    public static string Text(string file) => File.ReadAllText($"{Repository}/deploy/monitoring/{file}");

    public static YamlNode Yaml(string file)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(Text(file)));
        return stream.Documents[0].RootNode;
    }
}
