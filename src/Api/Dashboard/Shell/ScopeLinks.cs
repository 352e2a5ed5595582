namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>The addresses of what is set for all guests, a group or one guest.</summary>
internal static class ScopeLinks
{
    /// <summary>The list of scopes.</summary>
    public const string List = "/settings/guests";

    /// <summary>The form of one scope.</summary>
    /// <param name="scope"><c>default</c>, <c>group:NAME</c>, or a guest.</param>
    /// <param name="back">The path of the page that the form returns to; null for the list.</param>
    public static string Form(string scope, string? back = null)
    {
        var form = $"{List}?scope={Uri.EscapeDataString(scope)}";
        return back is null ? form : $"{form}&back={Uri.EscapeDataString(back)}";
    }

    /// <summary>Where a form returns to. Anybody can write an address, so it is only ever a page of this server.</summary>
    public static string Back(string? asked)
    {
        var isOwnPath = asked is "/" or ['/', >= 'a' and <= 'z', ..] && asked.All(letter => letter is > ' ' and <= '~' and not '\\');
        return isOwnPath ? asked! : List;
    }
}
