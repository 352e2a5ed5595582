using System.Diagnostics;

namespace NannyOrleans.Architecture.Tests;

/// <summary><c>./nanny test</c> in a small clone that builds nothing, and has this program as its only tests.</summary>
[NotQuick]
public sealed class TestRunnerTests : IAsyncLifetime
{
    private const string Samples = $"./nanny test --quick Architecture {nameof(RunnerSamples)}";
    private const string Records = """
        . tools/test.sh; . tools/test-records.sh; . tools/test-results.sh
        begin() { read_test_options "$@"; open_records >/dev/null; }
        """;

    private readonly DirectoryInfo clone = Directory.CreateTempSubdirectory("nanny-runner-");

    public async ValueTask InitializeAsync() => await Expect(0, $$"""
        cp -r '{{ProjectFile.Repository()}}'/{nanny,tools,.ci,.gitignore} .
        echo 'build_tests() { :; }; end_compiler() { :; }' >>tools/test.sh
        mkdir -p tests/Architecture.Tests/bin/Release
        ln -s '{{AppContext.BaseDirectory}}' tests/Architecture.Tests/bin/Release/net11.0
        git init -q && git add . && git -c user.name=Test -c user.email=test@example.invalid commit -qm Start
        """);

    public ValueTask DisposeAsync()
    {
        clone.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_failed_class_runs_again_alone_and_a_pass_only_counts_for_the_same_sources()
    {
        var output = await Expect(1, $"SAMPLE_FAULT=failure {Samples}");

        Assert.Matches(@"== Failed tests\n\S+Fragile.Meets_the_fault.*\nIt took.*\n2 passed, 1 failed, 0 skipped\n$", output);
        Assert.Matches("(?s)Only the classes that had failed.*\n2 passed, 0 failed", await Expect(0, "touch fix; ./nanny test --failed"));
        Assert.Contains("nothing was run", await Expect(1, "./nanny test --failed"));
        Assert.Contains("1 passed, 0 failed, 0 skipped; 2 passed earlier", await Expect(0, "./nanny test --resume"));
    }

    [Fact]
    public async Task After_a_crash_the_classes_that_never_started_run_too_and_the_first_log_is_kept()
    {
        Assert.Matches(@"These classes were running:\n  \S+Steady\n", await Expect(1, $"SAMPLE_FAULT=early-crash {Samples}"));

        Assert.Contains("\n3 passed, 0 failed", await Expect(0, "./nanny test --failed"));
        Assert.DoesNotContain("succeeded: 3", await Expect(0, "cat artifacts/tests/run-1/Architecture.log"));
    }

    [Fact]
    public async Task A_project_that_never_started_has_not_passed() => Assert.Equal("Domain\n", await Expect(0, $$"""
        {{Records}}; say() { :; }; queue=(Api Domain); rm -r tests
        mkdir -p tests/Api.Tests; begin; record_exit Api 0; begin --failed; echo "${projects[*]}"
        """));

    [Fact]
    public async Task The_end_of_a_run_names_the_skipped_tests_and_the_findings_of_lint()
    {
        const string FailLint = "mkdir artifacts; echo 'Shop.cs(1,1): error IDE0005' >artifacts/lint-findings.txt";

        var output = await Expect(1, $"{FailLint}; SAMPLE_FAULT=skip {Samples} --after-lint");

        Assert.Matches(@"== Skipped tests\nSAMPLE_FAULT asks for it.\n  \S+Fragile.Meets_the_fault", output);
        Assert.Matches(@"== Lint has failed\n.*IDE0005\nIt took.*\n2 passed, 0 failed, 1 skipped\n$", output);
        Assert.EndsWith("3 passed, 0 failed, 0 skipped\n", await Expect(1, $"{Samples} --after-lint"));
    }

    // Each sleep stands for a second, and a test finishes in every 15th of the first 90.
    [Fact]
    public async Task A_project_is_only_stopped_when_no_test_has_finished_for_the_whole_limit()
    {
        var output = await Expect(0, $$"""
            {{Records}}; begin Api; clear_results; stall_seconds=20; echo 'started Slow 0 now' >"$records/Api"; : >$results/Api.log
            set -m; sleep 1d >/dev/null 2>&1 & program=$!; set +m
            seconds=0; sleep() { ((++seconds > 90 || seconds % 15)) || echo 'passed One' >>$results/Api.log; }
            { stop_when_stalled Api $program; wait $program || echo "$? after $seconds"; } 2>/dev/null
            cat $results/Api.stalled
            """);

        Assert.Equal("137 after 110\nThese classes were running:\n  Slow\n", output);
    }

    [Long]
    [Fact]
    public async Task A_hanging_test_is_stopped_and_named()
    {
        var output = await Expect(1, $"NANNY_TEST_STALL_SECONDS=30 SAMPLE_FAULT=hang {Samples}");

        Assert.Matches(@"Architecture was stopped after .*Architecture.log.* These classes were running:\n  \S+Fragile\n", output);
        Assert.Contains("Architecture: did not finish", output);
        Assert.DoesNotContain("Killed", output);
    }

    [Long]
    [Theory]
    [InlineData("crash", "--resume")]
    [InlineData("cleanup", "--resume")]
    [InlineData("cleanup", "--failed")]
    [InlineData("skip", "--resume")]
    public async Task A_class_runs_again_until_all_of_it_has_passed(string fault, string option)
    {
        await Expect(1, $"SAMPLE_FAULT={fault} {Samples}");
        await Expect(1, $"SAMPLE_FAULT={fault} ./nanny test {option}");

        Assert.Matches("Architecture: [23] passed", await Expect(0, $"./nanny test {option}"));
        Assert.Contains("0 passed, 0 failed, 0 skipped; 3 passed earlier", await Expect(0, $"{Samples} --resume"));
    }

    [Long]
    [Fact]
    public async Task A_failed_class_that_no_longer_exists_does_not_count_as_fixed()
    {
        await Expect(2, "./nanny test --resume");
        await Expect(1, $"SAMPLE_FAULT=all {Samples}");

        var output = await Expect(1, "sed -i s/Steady/OldName/ artifacts/test-records/*/Architecture; ./nanny test --failed");

        Assert.Matches("not run:\n.*OldName", output);
        await Expect(0, "./nanny test --resume");
    }

    [Theory]
    [InlineData("begin; begin Api Foo; record_success", "")]
    [InlineData("begin --long; begin; record_success; begin Api", "--long")]
    [InlineData("begin; record_success; begin Api Foo", "Api Foo")]
    [InlineData("begin Api Foo; begin Api Bar", "Api Bar")]
    public async Task A_narrower_run_only_replaces_a_last_run_that_has_passed(string runs, string last) =>
        Assert.Equal($"{last}\n", await Expect(0, $"{Records}; {runs}; xargs <$all_records/last"));

    [Fact]
    public async Task An_interrupted_resume_keeps_the_failures() => Assert.Equal("Broken\n", await Expect(0, $"""
        {Records}; begin Api; echo 'failed Broken 1 old' >"$records/Api"
        rerun=resume; choose_classes Api; failed_classes Api
        """));

    [Fact]
    public async Task The_jobs_of_the_hosted_workflow_test_every_project_once()
    {
        const string List = """. tools/test.sh; list() { read_test_options "$@"; printf '%s\n' "${projects[@]}"; }""";
        var workflow = File.ReadLines(Path.Combine(ProjectFile.Repository(), ".github/workflows/ci.yml"));
        var jobs = workflow.Single(line => line.Contains("job: [", StringComparison.Ordinal)).Split('[', ']')[1].Split(", ");

        var split = await Expect(0, $"{List}; for job in {string.Join(' ', jobs.Except(["lint"]))}; do list --job $job; done | sort");

        Assert.Contains("lint", jobs);
        Assert.Contains("EndToEnd", split);
        Assert.Equal(await Expect(0, $"{List}; list | sort"), split);
    }

    private async Task<string> Expect(int exitCode, string script)
    {
        var start = new ProcessStartInfo("bash", ["-ec", $"exec 2>&1; unset NANNY_GUARDED; export CI=true\n{script}"])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = clone.FullName,
        };
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode == exitCode, $"{script} exited with {process.ExitCode}:\n{output}");
        return output;
    }
}
