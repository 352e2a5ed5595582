using Xunit.Sdk;
using Xunit.v3;

namespace NannyOrleans.Tests.Sizes;

/// <summary>Saves each class's result as soon as it is known, for <c>--failed</c> and <c>--resume</c> (tools/test-records.sh).</summary>
internal sealed class ClassRecorder(
    IMessageSink next, IReadOnlyCollection<IXunitTestCase> tests, string file, CancellationToken cancellationToken) : IMessageSink
{
    private const string FileVariable = "NANNY_TEST_RECORD";

    private readonly string? sources = Environment.GetEnvironmentVariable("NANNY_TEST_SOURCES");
    private readonly ILookup<string?, IXunitTestCase> classes = tests.ToLookup(test => (string?)test.TestClass.UniqueID);
    private readonly HashSet<string> finishedCases = [];
    private readonly HashSet<string?> brokenClasses = [];
    private readonly Lock gate = new();

    public static IMessageSink Attach(IMessageSink next, IReadOnlyCollection<IXunitTestCase> tests, CancellationToken cancellationToken)
    {
        var file = Environment.GetEnvironmentVariable(FileVariable);
        Environment.SetEnvironmentVariable(FileVariable, null); // Some tests start a test program themselves.
        if (file is null)
        {
            return next;
        }

        var recorder = new ClassRecorder(next, tests, file, cancellationToken);
        foreach (var waiting in recorder.classes)
        {
            recorder.Record("waiting", waiting.Key);
        }

        return recorder;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        lock (gate)
        {
            switch (message)
            {
                case ITestClassStarting starting:
                    Record("started", starting.TestClassUniqueID);
                    break;
                case ITestCaseFinished finished:
                    finishedCases.Add(finished.TestCaseUniqueID);
                    break;
                case ITestClassFinished finished:
                    Record(Judge(finished), finished.TestClassUniqueID, finished.TestsTotal);
                    break;
                case IErrorMetadata:
                    RecordError(message);
                    break;
            }
        }

        return next.OnMessage(message);
    }

    private string Judge(ITestClassFinished result)
    {
        var isComplete = !cancellationToken.IsCancellationRequested
            && classes[result.TestClassUniqueID].All(test => finishedCases.Contains(test.UniqueID));
        if (!isComplete || result.TestsFailed > 0 || brokenClasses.Contains(result.TestClassUniqueID))
        {
            return "failed";
        }

        return result.TestsSkipped + result.TestsNotRun > 0 ? "skipped" : "passed";
    }

    // A shared fixture can fail in its cleanup, after the classes that used it have passed.
    private void RecordError(IMessageSinkMessage error)
    {
        var affected = error switch
        {
            ITestClassMessage inClass => classes[inClass.TestClassUniqueID],
            ITestCollectionMessage shared => tests.Where(test => test.TestCollection.UniqueID == shared.TestCollectionUniqueID),
            _ => tests,
        };
        foreach (var id in affected.Select(test => test.TestClass.UniqueID).Distinct())
        {
            brokenClasses.Add(id);
            Record("failed", id);
        }
    }

    private void Record(string state, string? classId, int count = 0) =>
        File.AppendAllText(file, $"{state} {classes[classId].First().TestClassName} {count} {sources}\n");
}
