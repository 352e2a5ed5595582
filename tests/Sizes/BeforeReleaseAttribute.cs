using Xunit.v3;

namespace NannyOrleans.Tests.Sizes;

/// <summary>Marks long tests that are too slow for a routine <c>--long</c>. They run with <c>--release</c>, or by filter.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class BeforeReleaseAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new(TestSize.Trait, TestSize.Long), new(TestSize.Trait, TestSize.Release)];
}
