namespace NannyOrleans.Architecture.Tests;

/// <summary>The tests that <see cref="TestRunnerTests"/> runs through <c>./nanny test</c>. They fail as <c>SAMPLE_FAULT</c> says.</summary>
public static class RunnerSamples
{
    private static readonly string? Fault = Environment.GetEnvironmentVariable("SAMPLE_FAULT");

    private static void CrashAt(string fault)
    {
        if (Fault == fault)
        {
            using var process = System.Diagnostics.Process.GetCurrentProcess();
            process.Kill();
        }
    }

    public sealed class Steady
    {
        [Fact]
        public void Passes()
        {
            CrashAt("early-crash");
            Assert.NotEqual("all", Fault);
        }
    }

    [CollectionDefinition(nameof(RunnerSamples), DisableParallelization = true)] // so it runs last
    public sealed class Users : ICollectionFixture<Cleanup>;

    public sealed class Cleanup : IDisposable
    {
        public void Dispose() => Assert.NotEqual("cleanup", Fault);
    }

    [Collection(nameof(RunnerSamples))]
    public sealed class Fragile
    {
        [Fact]
        public void Passes() => Assert.NotEqual("all", Fault);

        [Fact]
        public async Task Meets_the_fault()
        {
            CrashAt("crash");
            if (Fault is "hang")
            {
                await new TaskCompletionSource().Task;
            }

            Assert.SkipWhen(Fault is "skip", "SAMPLE_FAULT asks for it.");
            Assert.NotEqual("failure", Fault);
        }
    }
}
