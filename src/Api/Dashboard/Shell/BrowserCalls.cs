using Microsoft.JSInterop;

namespace NannyOrleans.Api.Dashboard.Shell;

/// <summary>
/// Calls to the browser that a page can do without. They fail if the tab has been closed, or if the browser blocks its storage.
/// </summary>
internal static class BrowserCalls
{
    /// <summary>Returns the function's result, or the default value if the call fails.</summary>
    public static async Task<T?> TryInvoke<T>(this IJSRuntime browser, string function, params object?[] arguments)
    {
        try
        {
            return await browser.InvokeAsync<T>(function, arguments);
        }
        catch (Exception failure) when (IsFailedCall(failure))
        {
            return default;
        }
    }

    public static Task TryInvoke(this IJSRuntime browser, string function, params object?[] arguments) =>
        browser.TryInvoke<object>(function, arguments);

    public static bool IsFailedCall(Exception failure) => failure is JSException or JSDisconnectedException or OperationCanceledException;
}
