namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>How much a button stands out.</summary>
public enum ButtonKind
{
    /// <summary>Framed, as most are.</summary>
    Plain,

    /// <summary>Filled. A page has one at most.</summary>
    Main,

    /// <summary>It disturbs something, or can't be taken back.</summary>
    Danger,
}
