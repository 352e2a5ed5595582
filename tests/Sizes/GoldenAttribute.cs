using Xunit.v3;

namespace NannyOrleans.Tests.Sizes;

/// <summary>
/// Marks tests that compare the code with a generated or golden file, so that <c>./nanny check</c> runs them. They may start a server, but
/// no container or browser. Their project must be one of <c>check_projects</c> in <c>tools/test.sh</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class GoldenAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Kind", "Golden")];
}
