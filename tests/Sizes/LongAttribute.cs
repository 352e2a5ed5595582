using Xunit.v3;

namespace NannyOrleans.Tests.Sizes;

/// <summary>Marks tests that only <c>./nanny test --long</c> runs. Their feature keeps a smaller case without this mark.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class LongAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(TestSize.Trait, TestSize.Long)];
}
