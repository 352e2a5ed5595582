using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class WhenChoiceTests
{
    [Theory]
    [InlineData("Sunday 3:00", "every Sunday at 03:00")]
    [InlineData("daily 22:30", "daily at 22:30")]
    [InlineData("Last friday at 01:00", "last Friday at 01:00")]
    [InlineData("second Tuesday plus 3 days at 22:00", null)]
    [InlineData("Monday and Thursday at 22:00", null)]
    [InlineData("Sunday 3:00 pm", null)]
    public void A_time_opens_as_choices_only_where_they_mean_the_same(string when, string? meant) =>
        Assert.Equal(meant, WhenChoice.Of(when)?.Text);

    [Theory]
    [InlineData("0 3 * * 0", "every Sunday at 03:00")]
    [InlineData("sat 23:30 Asia/Tokyo", "every Saturday at 23:30")]
    [InlineData("Sunday 3:00 pm", "every Sunday at 15:00")]
    [InlineData("22:30", "daily at 22:30")]
    [InlineData("first Saturday at 03:00", "first Saturday at 03:00")]
    [InlineData("last Friday at 01:00", "last Friday at 01:00")]
    [InlineData("second Tuesday plus 3 days at 22:00", null)]
    [InlineData("mon..fri 21:00", null)]
    [InlineData("0 3 * 1 0", null)]
    [InlineData("0 3,15 * * 0", null)]
    [InlineData("nonsense", null)]
    public void Other_forms_are_interpreted_by_their_meaning(string when, string? meant) =>
        Assert.Equal(meant, WhenChoice.Interpret(when)?.Text);
}
