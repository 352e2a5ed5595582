using NannyOrleans.Api.Dashboard.Pages.Schedules;

namespace NannyOrleans.Api.Tests.Schedules;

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
}
