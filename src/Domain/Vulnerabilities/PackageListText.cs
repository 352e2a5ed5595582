namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Reads the text in which a patch script lists all installed packages.</summary>
public static class PackageListText
{
    /// <summary>Reads a guest's text. Null for anything but a whole list.</summary>
    public static PackageList? Read(string text) => throw new NotImplementedException();
}
