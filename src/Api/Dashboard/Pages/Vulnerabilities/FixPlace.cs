namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>What the page is about on which a list of fixes stands.</summary>
public enum FixPlace
{
    /// <summary>All machines and all vulnerabilities.</summary>
    Fleet,

    /// <summary>One vulnerability.</summary>
    Number,

    /// <summary>One machine.</summary>
    Machine,
}
