using CsCheck;

namespace NannyOrleans.Tests.Fuzzing;

/// <summary>Gives a property test the same cases in every usual run. CsCheck's own seed only fixes the first case.</summary>
internal static class RepeatableCases
{
    private static readonly bool AreFresh = TestSize.IsLong || Check.Seed is not null
        || Environment.GetEnvironmentVariable("NANNY_FUZZ_SECONDS") is not null;

    /// <summary>
    /// Fixes the cases, except with <c>--long</c>, <c>./nanny bench fuzz</c> or <c>CsCheck_Seed</c>. To repeat a fixed case that has failed,
    /// just run the test again, because the seed in CsCheck's message only applies to fresh cases.
    /// </summary>
    public static Gen<T> Repeatable<T>(this Gen<T> cases) => AreFresh ? cases : new Numbered<T>(cases);

    // A case only depends on its number, and not on the thread that draws it.
    private sealed class Numbered<T>(Gen<T> cases) : Gen<T>
    {
        // Neighbouring seeds would begin with similar values, so the golden ratio spreads them.
        private const ulong Spread = 0x9E3779B97F4A7C15;

        private ulong drawn;

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            var seed = unchecked(Interlocked.Increment(ref drawn) * Spread);
            return cases.Generate(new PCG(stream: 1, seed), min, out size);
        }
    }
}
