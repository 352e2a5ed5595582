using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestFramework(typeof(SizedTestFramework))]

namespace NannyOrleans.Tests.Sizes;

/// <summary>
/// Skips the tests that are too large for this run, so that <c>dotnet test</c> and IDEs need no filter. A skip from inside a test would
/// come after its fixtures have started their servers and containers.
/// </summary>
internal sealed class SizedTestFramework : XunitTestFramework
{
    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) =>
        new Executor(new XunitTestAssembly(assembly, configFilePath: null));

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions, CancellationToken cancellationToken)
        {
            var sink = ClassRecorder.Attach(executionMessageSink, testCases, cancellationToken);
            return base.RunTestCases([.. testCases.Select(SkipIfTooLarge)], sink, executionOptions, cancellationToken);
        }

        private static IXunitTestCase SkipIfTooLarge(IXunitTestCase test)
        {
            if (TestSize.FindSkipReason(test.Traits.GetValueOrDefault(TestSize.Trait) ?? []) is not { } reason)
            {
                return test;
            }

            return new XunitTestCase(test.TestMethod, test.TestCaseDisplayName, test.UniqueID, test.Explicit, skipReason: reason);
        }
    }
}
