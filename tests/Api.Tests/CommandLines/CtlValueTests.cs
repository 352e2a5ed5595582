using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Typos;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>Times and numbers as people type them in <c>nannyctl</c>.</summary>
public sealed class CtlValueTests
{
    private static readonly RootCommand Root = CommandLine.Build();
    private static readonly DateTimeOffset Now = new(2027, 1, 20, 10, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Every_option_that_cannot_be_read_says_so_plainly()
    {
        var options = Options(Root, []).Where(one => one.Option.ValueType != typeof(string[]) && one.Option.Action is null).ToArray();
        var judged = options.Where(one => IsJudged(one.Option)).ToArray();
        Assert.True(judged.Length > 100);
        foreach (var (path, option) in judged)
        {
            var said = string.Join('\n', Wrong([.. path, $"{option.Name}=1.5x"]));
            Assert.Matches($"(?m)^{option.Name}.*(such as|is not one of|true or false|takes no value|must begin with)", said);
            Assert.DoesNotContain("System.", said);
        }

        foreach (var (path, option) in options.DistinctBy(one => (one.Option.GetType(), one.Option.ValueType)))
        {
            string[][] values = [[], [""], ["7"], ["99999999999999999999"], ["1", option.Name, "2"]];
            var said = values.SelectMany(value => Wrong([.. path, option.Name, .. value]));
            Assert.All(said, line => Assert.DoesNotMatch(@"System\.|expected type", line));
        }

        static bool IsJudged(Option option) =>
            option is TimeOption or DayOption || (option.ValueType != typeof(string) && option.ValueType != typeof(FileInfo));
    }

    [Theory]
    [InlineData("MACHINE", "install", "")]
    [InlineData("--tag", "install", "--tag", "web", "--tag", "")]
    [InlineData("--cluster", "install", "--cluster", "")]
    [InlineData("--group", "check", "--group", " ")]
    [InlineData("--on", "release", "nginx", "--on", "")]
    public void An_empty_choice_of_machines_is_wrong_usage(string name, params string[] typed) =>
        Assert.Contains($"{name}: It is empty. Give a name, or leave it out.", Wrong(typed));

    [Fact]
    public void Every_time_has_the_one_grammar_and_a_zone_to_choose()
    {
        var times = Options(Root, [])
            .Where(one => one.Option.Name is "--until" or "--since" or "--at" or "--window-end"
                || one.Option is TimeOption { Name: "--before" })
            .ToArray();
        Assert.Superset(
            new HashSet<string> { "hold", "freeze", "mute", "alerts", "tokens", "audit", "install", "rolling-update" },
            times.Select(one => one.Path[0]).ToHashSet());
        foreach (var (path, option) in times)
        {
            var time = Assert.IsType<TimeOption>(option);
            var byOption = time.Read(Root.Parse([.. path, option.Name, "2027-02-01 04:00", "--time-zone", "asia/tokyo"]))!;
            var byText = time.Read(Root.Parse([.. path, option.Name, "1 Feb 2027 4am Asia/Tokyo", "--time-zone", "UTC"]))!;
            Assert.All([byOption, byText], moment => Assert.Equal("Mon 1 Feb 2027, 04:00 (Asia/Tokyo)", moment.InWords()));
            Assert.Equal(MomentForm.FromNow, time.Read(Root.Parse([.. path, option.Name, "7d"]))!.Form);
            Assert.Contains("Write 2027-02-01 for 1 February", string.Concat(Wrong([.. path, option.Name, "01.02.2027"])));
            Assert.Contains("--time-zone: 'PDT'", string.Concat(Wrong([.. path, option.Name, "7d", "--time-zone", "PDT"])));

            var isIncluded = option.Name is "--until";
            var day = time.Read(Root.Parse([.. path, option.Name, "2027-02-01", "--time-zone", "UTC"]))!;
            Assert.Equal(new DateTime(2027, 2, isIncluded ? 2 : 1), day.At.AddSeconds(1).UtcDateTime.Date);
            Assert.True(isIncluded || day.At.TimeOfDay == TimeSpan.Zero);
        }
    }

    [Fact]
    public void The_until_of_audit_is_another_name_of_before() =>
        Assert.Equal("2027-02-01", Root.Parse("audit --until 2027-02-01").GetValue<string>("--before"));

    [Theory]
    [InlineData("limit set default --disk 85%", "--disk", 85)]
    [InlineData("schedule set s --window-minutes 4h", "--window-minutes", 240)]
    [InlineData("notification rule set r --wait 2m", "--wait", 120)]
    [InlineData("rolling-update plan lab --gate-seconds 30m", "--gate-seconds", 1800)]
    [InlineData("protection set default --keep-days 2w", "--keep-days", 14)]
    public void A_number_may_have_its_unit(string typed, string option, int number) =>
        Assert.Equal(number, Root.Parse(typed).GetValue<int>(option));

    [Theory]
    [InlineData("2027-12-20", "3 Jan 2028", "Europe/Berlin", "2027-12-20 2028-01-03 Europe/Berlin")]
    [InlineData("Friday 6pm", "7d", "Europe/Berlin", "2027-01-22T18:00 2027-01-27T11:00 Europe/Berlin")]
    [InlineData("2027-02-01", "2027-02-02 Asia/Tokyo", "Europe/Berlin", "2027-02-01T08:00 2027-02-02 Asia/Tokyo")]
    [InlineData("2027-10-30", "2027-10-31T02:30+02:00", "Europe/Berlin", "2027-10-30 2027-10-31T00:30:00Z Europe/Berlin")]
    [InlineData("2027-07-01", "2027-07-02", "EST", "2027-07-01T05:00 2027-07-03T05:00 UTC")]
    public void A_freeze_is_sent_as_every_release_takes_it(string from, string until, string callers, string sent)
    {
        var zone = Zones.FindStored(callers)!;
        var body = new JsonObject();
        var first = Moments.Understand(from, zone, Now, MomentRole.Start).Value;
        FreezeRange.Write(new(body), first, Moments.Understand(until, zone, Now, MomentRole.PeriodEnd).Value, zone);
        Assert.Equal(sent, $"{body["from"]} {body["until"]} {body["time_zone"]}");
    }

    private static IReadOnlyList<string> Wrong(string[] typed) => WrongUsage.Of(Root.Parse(typed), typed);

    private static IEnumerable<(string[] Path, Option Option)> Options(Command command, string[] path)
    {
        var own = command.Action is null ? [] : command.Options.Select(option => (path, option));
        return own.Concat(command.Subcommands.SelectMany(below => Options(below, [.. path, below.Name])));
    }
}
