namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>How the icons are drawn: SVG in a square of 16, with the stroke that the style sheet gives.</summary>
internal static class GlyphShapes
{
    public static string Of(Glyph glyph) => glyph switch
    {
        Glyph.Activity => """<path d="M1.7 8.4h2.6l2-5.4 3.2 10 2-4.6h2.8"/>""",
        Glyph.Applications => """<path d="m8 2 6 3-6 3-6-3ZM2 8.1l6 3 6-3M2 11.1l6 3 6-3"/>""",
        Glyph.Arrow => """<path d="M3 8h10M9.7 4.7 13 8l-3.3 3.3"/>""",
        Glyph.Backup => """
            <rect x="2" y="2.7" width="12" height="3.3" rx="1"/>
            <path d="M3.1 6.2v5.7q0 1.4 1.4 1.4h7q1.4 0 1.4-1.4V6.2M6.5 8.8h3"/>
            """,
        Glyph.Bell => """<path d="M2.7 11.4q1.4-1.3 1.4-4.9a3.9 4.2 0 0 1 7.8 0q0 3.6 1.4 4.9ZM6.6 13.7q1.4 1 2.8 0"/>""",
        Glyph.Calendar => """
            <rect x="2.2" y="3.2" width="11.6" height="10.6" rx="2"/>
            <path d="M2.4 6.7h11.2M5.3 1.8v2.4M10.7 1.8v2.4"/>
            """,
        Glyph.Clock => """<circle cx="8" cy="8" r="6.2"/><path d="M8 4.7V8l2.3 1.5"/>""",
        Glyph.Close => """<path d="m4.5 4.5 7 7M11.5 4.5l-7 7"/>""",
        Glyph.Cluster => """
            <circle cx="8" cy="3.9" r="2"/>
            <circle cx="3.7" cy="11.7" r="2"/>
            <circle cx="12.3" cy="11.7" r="2"/>
            <path d="M7 5.7 4.7 9.9M9 5.7l2.3 4.2M5.8 11.7h4.4"/>
            """,
        Glyph.Down => """<path d="m4.5 6.4 3.5 3.5 3.5-3.5"/>""",
        Glyph.Fine => """
            <circle cx="8" cy="8" r="7" fill="currentColor" stroke="none"/>
            <path stroke="var(--card)" stroke-width="1.6" d="m5 8.2 2.1 2.1L11 6"/>
            """,
        Glyph.Freeze => """<path d="M8 1.6v12.8M2.5 4.8l11 6.4M13.5 4.8l-11 6.4M6.3 2.5 8 4.1l1.7-1.6M6.3 13.5 8 11.9l1.7 1.6"/>""",
        Glyph.Help => """<circle cx="8" cy="8" r="6.2"/><path d="M6.3 6.4a1.750 1.750 0 1 1 2.5 1.6Q8 8.4 8 9.1M8 11.2v.1"/>""",
        Glyph.Host => """
            <rect x="2" y="2.4" width="12" height="4.7" rx="1.4"/>
            <rect x="2" y="8.9" width="12" height="4.7" rx="1.4"/>
            <path d="M4.6 4.750h.1M4.6 11.250h.1"/>
            """,
        Glyph.Info => """<circle cx="8" cy="8" r="6.2"/><path d="M8 7.4v3.6M8 5v.1"/>""",
        Glyph.Install => """<path d="M8 2.2v7.6M4.9 6.9 8 10l3.1-3.1M2.4 10.6v1.7q0 1.4 1.4 1.4h8.4q1.4 0 1.4-1.4v-1.7"/>""",
        Glyph.Menu => """<path d="M2.4 4h11.2M2.4 8h11.2M2.4 12h11.2"/>""",
        Glyph.Moon => """<path d="M13.4 9.6A5.8 5.8 0 0 1 6.4 2.6a5.8 5.8 0 1 0 7 7Z"/>""",
        Glyph.More => """<path stroke-width="2" d="M3.5 8h.1M8 8h.1M12.5 8h.1"/>""",
        Glyph.NeedsWork => """
            <circle cx="8" cy="8" r="6.2" stroke-width="1.6"/>
            <path fill="currentColor" stroke="none" d="M8 4a4 4 0 0 1 0 8Z"/>
            """,
        Glyph.Neutral => """<circle cx="8" cy="8" r="6.2"/><path d="M5.4 8h5.2"/>""",
        Glyph.Overview => """
            <rect x="2" y="2" width="5" height="7" rx="1.3"/>
            <rect x="9" y="2" width="5" height="3.5" rx="1.3"/>
            <rect x="2" y="11" width="5" height="3" rx="1.3"/>
            <rect x="9" y="7.5" width="5" height="6.5" rx="1.3"/>
            """,
        Glyph.Package => """<path d="m8 1.8 5.6 3v6.4l-5.6 3-5.6-3V4.8ZM2.6 5 8 7.9 13.4 5M8 7.9V14"/>""",
        Glyph.Pause => """<path stroke-width="1.8" d="M5.6 3.8v8.4M10.4 3.8v8.4"/>""",
        Glyph.Person => """<circle cx="8" cy="5.3" r="2.8"/><path d="M2.9 13.8q.9-3.4 5.1-3.4t5.1 3.4"/>""",
        Glyph.Plus => """<path d="M8 3v10M3 8h10"/>""",
        Glyph.Refresh => """<path d="M13.3 9.2a5.4 5.4 0 1 1-.8-4.2M13 2.2v3.2H9.8"/>""",
        Glyph.Release => """<path d="M3.4 14.2V2.4h9.4l-2.2 3.3L12.8 9H3.4"/>""",
        Glyph.Report => """<rect x="3" y="1.9" width="10" height="12.2" rx="1.8"/><path d="M5.7 11.2V9.4M8 11.2V5.2M10.3 11.2V7.4"/>""",
        Glyph.Restart => """<path d="M8 1.9v5.6M4.7 4a5.4 5.4 0 1 0 6.6 0"/>""",
        Glyph.Right => """<path d="m6.2 4 4 4-4 4"/>""",
        Glyph.Rolling => """<path d="M1.8 13.3h4.1V9.2H10V5.1h4.2M12 2.8l2.3 2.3L12 7.4"/>""",
        Glyph.Running => """
            <circle cx="8" cy="8" r="6.1" stroke-width="1.8" opacity=".25"/>
            <path stroke-width="1.8" d="M8 1.9A6.1 6.1 0 1 1 1.9 8"/>
            """,
        Glyph.Search => """<circle cx="7.1" cy="7.1" r="4.5"/><path d="m10.5 10.5 3.2 3.2"/>""",
        Glyph.Settings => """
            <path d="M2 4.8h6.4M12.4 4.8H14M2 11.2h1.6M7.6 11.2H14"/>
            <circle cx="10.4" cy="4.8" r="1.9"/>
            <circle cx="5.6" cy="11.2" r="1.9"/>
            """,
        Glyph.Shield => """
            <path d="M8 1.7q2.4 1.5 5.3 1.7v4.4Q13.3 12.2 8 14.4 2.7 12.2 2.7 7.8V3.4Q5.6 3.2 8 1.7ZM8 5.2v3M8 10.5v.1"/>
            """,
        Glyph.SignOut => """<path d="M6.4 2.4H4q-1.4 0-1.4 1.4v8.4q0 1.4 1.4 1.4h2.4M10.6 5l3 3-3 3M13.4 8H6.4"/>""",
        Glyph.Snapshot => """
            <path d="M2 6q0-1.4 1.4-1.4H5l1-1.7h4l1 1.7h1.6Q14 4.6 14 6v5.7q0 1.4-1.4 1.4H3.4Q2 13.1 2 11.7Z"/>
            <circle cx="8" cy="8.6" r="2.1"/>
            """,
        Glyph.Sun => """
            <circle cx="8" cy="8" r="2.8"/>
            <path d="M8 1.6v1.2M8 13.2v1.2M1.6 8h1.2M13.2 8h1.2"/>
            <path d="m3.5 3.5.8.8M11.7 11.7l.8.8M3.5 12.5l.8-.8M11.7 4.3l.8-.8"/>
            """,
        Glyph.Unknown => """<circle cx="8" cy="8" r="6.2" pathLength="24" stroke-dasharray="1.5 1.5"/><path d="M5.8 8h4.4"/>""",
        Glyph.Urgent => """
            <path fill="currentColor" stroke-width="2.4" d="M8 2.4 14.2 13.2H1.8Z"/>
            <path stroke="var(--card)" stroke-width="1.6" d="M8 5.8v3.3M8 11.7v.1"/>
            """,
        Glyph.Waiting => """<circle cx="8" cy="8" r="6.2"/>""",
        _ => throw new ArgumentOutOfRangeException(nameof(glyph)),
    };
}
