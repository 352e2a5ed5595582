using Xunit.v3;

namespace NannyOrleans.Tests.Sizes;

/// <summary>Marks tests that <c>./nanny test --quick</c> leaves out: they need more than the SDK, start a server, or take long.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class NotQuickAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(TestSize.Trait, TestSize.NotQuick)];
}
