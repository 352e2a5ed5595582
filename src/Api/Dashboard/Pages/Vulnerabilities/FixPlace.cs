namespace NannyOrleans.Api.Dashboard.Pages.Vulnerabilities;

/// <summary>What the page is about on which a list of fixes stands.</summary>
public enum FixPlace
{
    /// <summary>All machines and all holes.</summary>
    Fleet,

    /// <summary>One hole.</summary>
    Number,

    /// <summary>One machine.</summary>
    Machine,
}
