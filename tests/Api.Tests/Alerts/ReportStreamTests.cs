using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Reports;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>How reports take turns and travel. Their memory is measured by <c>./nanny bench limits</c>.</summary>
public sealed class ReportStreamTests : IDisposable
{
    private const int Large = ComplianceReport.MaxUpdates;

    private readonly FakeTimeProvider clock = new();
    private readonly ServiceProvider services = new ServiceCollection().AddLogging().BuildServiceProvider();
    private readonly SlowReader reader = new();
    private readonly ReportTurns turns;

    public ReportStreamTests() => turns = new(clock);

    public void Dispose()
    {
        turns.Dispose();
        services.Dispose();
    }

    [Fact]
    public async Task A_report_waits_while_a_large_one_is_sent_and_an_extract_does_not()
    {
        var first = Ask(int.MaxValue, Large, reader);
        var second = Ask(int.MaxValue, Large, Results.Ok());

        Assert.Equal(200, await Ask(take: 50, rows: 350, Results.Ok()));
        Assert.False(second.IsCompleted);
        reader.Done.SetResult();
        Assert.Equal((200, 200), (await first, await second));
    }

    [Fact]
    public async Task A_small_report_that_is_read_slowly_holds_up_none()
    {
        var first = Ask(int.MaxValue, rows: 100, reader);

        Assert.Equal(200, await Ask(int.MaxValue, Large, Results.Ok()));
        reader.Done.SetResult();
        await first;
    }

    [Fact]
    public async Task A_report_without_a_turn_is_refused_and_a_reader_that_has_stopped_loses_its_turn()
    {
        var first = Ask(int.MaxValue, Large, reader);
        var second = Ask(int.MaxValue, Large, Results.Ok());

        clock.Advance(ReportTurns.LongestWait);
        Assert.Equal(503, await second);

        clock.Advance(ReportTurns.LongestSending);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(200, await Ask(int.MaxValue, Large, Results.Ok()));
    }

    [Fact]
    public async Task A_report_that_can_not_be_made_gives_its_turn_back()
    {
        await Assert.ThrowsAsync<TimeoutException>(() => turns.Answer(Request(), mayBeLarge: true, () => throw new TimeoutException()));

        Assert.Equal(200, await Ask(int.MaxValue, Large, Results.Ok()));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("1.0")] // it has no mark for the end of an answer
    public async Task A_text_that_fails_in_its_middle_is_no_complete_answer(string version)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var server = builder.Build();
        using var hasBegun = new ManualResetEventSlim();
        server.Run(http => new StreamedText("text/csv", Lines()).ExecuteAsync(http));
        await server.StartAsync();
        using var client = new HttpClient { DefaultRequestVersion = Version.Parse(version) };

        using var answer = await client.GetAsync(server.Urls.Single(), HttpCompletionOption.ResponseHeadersRead);
        hasBegun.Set();

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => answer.Content.ReadAsStringAsync());

        IEnumerable<string> Lines()
        {
            yield return new('x', 20_000);
            hasBegun.Wait(TimeSpan.FromMinutes(1));
            throw new InvalidOperationException("A row can't be written.");
        }
    }

    [Fact]
    public async Task A_packed_report_is_the_same_and_has_each_text_once()
    {
        var now = clock.GetUtcNow();
        var roster = new Roster(ClusterId.Parse("c0123456789abcdef"), [new("id", "wéb", [], 7, 30, null)], [], [], []);
        var updates = Enumerable.Range(0, 2000).Select(number => new Exposure("id", $"p{number}", true, now) { Cves = ["CVE-2026-1"] });
        var report = ComplianceReport.Of(new(now, now.AddDays(9), null, null, int.MaxValue), [roster], updates, [], "1:ab");

        var packed = await PackedReport.Of(report);
        var unpacked = packed.Unpack();

        Assert.Equal(JsonSerializer.Serialize(report), JsonSerializer.Serialize(unpacked));
        Assert.Same(unpacked.Open[0].Machine, unpacked.Open[^1].Machine);
        Assert.ThrowsAny<JsonException>(() => new PackedReport(packed.Bytes[..(packed.Bytes.Length / 2)]).Unpack());
    }

    private async Task<int> Ask(int take, int rows, IResult answer)
    {
        var http = Request();
        await turns.Answer(http, mayBeLarge: take > ReportTurns.ExtractRows, () => Task.FromResult((answer, rows)));
        return http.Response.StatusCode;
    }

    private DefaultHttpContext Request()
    {
        var http = new DefaultHttpContext { RequestServices = services };
        http.Features.Set<IHttpRequestLifetimeFeature>(new Connection());
        return http;
    }

    private sealed class SlowReader : IResult
    {
        public TaskCompletionSource Done { get; } = new();

        public Task ExecuteAsync(HttpContext httpContext) => Done.Task.WaitAsync(httpContext.RequestAborted);
    }

    private sealed class Connection : IHttpRequestLifetimeFeature, IDisposable
    {
        private readonly CancellationTokenSource aborting = new();

        public CancellationToken RequestAborted
        {
            get => aborting.Token;
            set => throw new NotSupportedException();
        }

        public void Abort() => _ = aborting.CancelAsync();

        public void Dispose() => aborting.Dispose();
    }
}
