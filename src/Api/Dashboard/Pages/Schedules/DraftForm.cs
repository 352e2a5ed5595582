using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>A form whose preview follows each change of its draft.</summary>
/// <typeparam name="T">The preview, as the API answers it.</typeparam>
public abstract class DraftForm<T> : LivePage
    where T : class
{
    /// <summary>Called after saving or cancelling.</summary>
    [Parameter, EditorRequired]
    public EventCallback OnClose { get; set; }

    /// <summary>The body that is edited.</summary>
    protected SpecDraft Draft { get; private set; } = null!;

    /// <summary>What the draft would do; null while that is not known.</summary>
    protected T? Forecast { get; private set; }

    /// <summary>Why the draft has no preview; null when nothing is wrong.</summary>
    protected ApiProblem? WhyNoForecast { get; private set; }

    /// <summary>The settings to start from.</summary>
    protected abstract object Start { get; }

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics => [];

    /// <inheritdoc/>
    protected override void OnInitialized()
    {
        Draft = new(Start);
        Draft.Changed += () => _ = InvokeAsync(FollowChange);
    }

    /// <summary>Asks what the draft would do; null while there is nothing to ask about.</summary>
    protected abstract Task<ApiAnswer?> AskForecast();

    /// <inheritdoc/>
    protected override async Task Load()
    {
        if (!RendererInfo.IsInteractive)
        {
            return;
        }

        var answer = await AskForecast();
        WhyNoForecast = answer?.Problem;
        Forecast = answer is { IsOk: true } ? answer.Read<T>() : null;
    }

    // Nobody waits for it, and a preview that has failed must not stay as if it were the draft's.
    private async Task FollowChange()
    {
        try
        {
            Draft.Problem = null;
            StateHasChanged();
            await Reload();
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            await DispatchExceptionAsync(failure);
        }
    }
}
