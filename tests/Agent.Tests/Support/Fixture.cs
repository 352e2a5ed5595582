namespace NannyOrleans.Agent.Tests.Support;

public static class Fixture
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Fixtures");

    /// <summary>The names of all fixtures.</summary>
    public static IEnumerable<string> Names => Directory.EnumerateFiles(Folder, "*", SearchOption.AllDirectories)
        .Select(path => Path.GetRelativePath(Folder, path));

    public static string Read(string name) => File.ReadAllText(Path.Combine(Folder, name));
}
