namespace NannyOrleans.Tests.Support;

/// <summary>Our own programs: as they are delivered where <c>./nanny</c> has published them, else in their projects' output.</summary>
internal static class BuiltProgram
{
    /// <summary>The repository that these tests were built in.</summary>
    public static string Repository =>
        AppContext.BaseDirectory[..AppContext.BaseDirectory.LastIndexOf("/tests/", StringComparison.Ordinal)];

    /// <summary>Where a project's output is below its folder, such as <c>bin/Release/net11.0/</c>.</summary>
    public static string Output =>
        AppContext.BaseDirectory[(AppContext.BaseDirectory.LastIndexOf("/bin/", StringComparison.Ordinal) + 1)..];

    /// <summary>The path of the program that a project in <c>src</c> builds, of the same configuration as these tests.</summary>
    public static string Of(string project)
    {
        var name = project switch { "Agent" => "nannyagent", "Ctl" => "nannyctl", _ => $"nanny-{project.ToLowerInvariant()}" };

        // What is compiled beforehand starts in a fraction of the time, and the tests start programs by the hundred.
        if (Environment.GetEnvironmentVariable("NANNY_TEST_PROGRAMS") is { } published
            && Path.Combine(published, project.ToLowerInvariant(), name) is var delivered && File.Exists(delivered))
        {
            return delivered;
        }

        var path = Path.Combine(Repository, "src", project, Output, name);
        Assert.True(File.Exists(path), $"{path} is not built.");
        return path;
    }
}
