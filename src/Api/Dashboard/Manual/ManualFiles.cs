namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>The files of the manual, which are embedded in this program. Each is named by its path in the repository.</summary>
internal static class ManualFiles
{
    /// <summary>The address of the index. All other addresses lie below it.</summary>
    public const string Root = "/help";

    /// <summary>The file of the index.</summary>
    public const string IndexFile = "docs/README.md";

    private const string ResourcePrefix = "manual/";

    private static readonly Dictionary<string, string> FileByAddress = typeof(ManualFiles).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
        .Select(name => name[ResourcePrefix.Length..])
        .ToDictionary(Address, StringComparer.OrdinalIgnoreCase);

    /// <summary>The files that are pages.</summary>
    public static IEnumerable<string> Pages => FileByAddress.Values.Where(IsPage).Order(StringComparer.Ordinal);

    /// <summary>True for a page, false for a picture.</summary>
    public static bool IsPage(string file) => file.EndsWith(".md", StringComparison.Ordinal);

    /// <summary>The file at an address; null when there is none.</summary>
    public static string? At(string address) => FileByAddress.GetValueOrDefault(address.TrimEnd('/'));

    /// <summary>The address of a file; null when it is no part of the manual.</summary>
    public static string? AddressOf(string file)
    {
        var address = Address(file);
        return At(address) == file ? address : null;
    }

    /// <summary>The bytes of a file of the manual.</summary>
    public static Stream Open(string file) => typeof(ManualFiles).Assembly.GetManifestResourceStream(ResourcePrefix + file)
        ?? throw new FileNotFoundException($"{file} is no part of the manual.");

    /// <summary>The text of a page.</summary>
    public static string Read(string file)
    {
        using var reader = new StreamReader(Open(file));
        return reader.ReadToEnd();
    }

    private static string Address(string file)
    {
        if (file is IndexFile)
        {
            return Root;
        }

        var name = file.StartsWith("docs/", StringComparison.Ordinal) ? file["docs/".Length..] : file.ToLowerInvariant();
        return IsPage(name) ? $"{Root}/{name[..^".md".Length]}" : $"{Root}/{name}";
    }
}
