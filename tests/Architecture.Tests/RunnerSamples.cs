namespace NannyOrleans.Architecture.Tests;

/// <summary>The tests that <see cref="TestRunnerTests"/> runs through <c>./nanny test</c>. They fail as <c>SAMPLE_FAULT</c> says.</summary>
public static class RunnerSamples
{
    private static readonly string? Fault = Environment.GetEnvironmentVariable("SAMPLE_FAULT");

    public sealed class Steady
    {
        [Fact]
        public void Passes() => Assert.NotEqual("all", Fault);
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
        public void Meets_the_fault()
        {
            if (Fault is "crash")
            {
                using var process = System.Diagnostics.Process.GetCurrentProcess();
                process.Kill();
            }

            Assert.SkipWhen(Fault is "skip", "SAMPLE_FAULT asks for it.");
            Assert.NotEqual("failure", Fault);
        }
    }
}
