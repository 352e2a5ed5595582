using NannyOrleans.Browsing;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>One tab for each person, shared by the tests of a class. A new tab would load all scripts and styles again.</summary>
public sealed class KeptTabs : IAsyncDisposable
{
    private readonly Dictionary<string, Tab> tabs = [];

    /// <summary>The tab of a person, or of nobody who has signed in, without the complaints of earlier tests.</summary>
    internal async Task<Tab> Of(Person? person, Installation installation)
    {
        var name = person?.Name ?? string.Empty;
        if (!tabs.TryGetValue(name, out var tab))
        {
            tab = await installation.Open(Look.Light);
            tabs[name] = tab;
            if (person is not null)
            {
                await installation.SignIn(tab, person);
            }
        }

        tab.ForgetComplaints();
        return tab;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var tab in tabs.Values)
        {
            await tab.DisposeAsync();
        }
    }
}
