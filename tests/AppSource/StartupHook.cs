using NannyOrleans.AppSource;
using NannyOrleans.Domain.UpdateSourceKinds;

/// <summary>Lets <c>DOTNET_STARTUP_HOOKS</c> add the sources to a server that does not know this assembly.</summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        UpdateSourceList.Add(Apps.Kind);
        UpdateSourceList.Add(Apps.Staged);
    }
}
