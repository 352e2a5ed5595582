namespace NannyOrleans.Silo.Tests;

public sealed class SmallMemoryTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(230, 100)] // the unit's share of a container with 256 MiB
    [InlineData(400, 270)]
    [InlineData(128, 80)] // never nothing, which would mean no limit
    public void The_heap_leaves_room_for_the_rest_of_the_process(int memory, int heap)
    {
        var settings = SmallMemory.SettingsFor(memory * MiB, ["PATH", "DOTNET_CLI_TELEMETRY_OPTOUT"]).ToDictionary();

        Assert.Equal(heap * MiB, Convert.ToInt64(settings["DOTNET_GCHeapHardLimit"], 16));
    }

    [Theory]
    [InlineData(460, "PATH")] // of a container with 512 MiB
    [InlineData(230, "DOTNET_GCHeapHardLimitPercent")]
    [InlineData(230, "DOTNET_gcServer")]
    public void Enough_memory_and_a_persons_own_settings_are_left_alone(int memory, string variable) =>
        Assert.Empty(SmallMemory.SettingsFor(memory * MiB, [variable]));

    [Theory]
    [InlineData(60_000, 256, 100L)]
    [InlineData(60_000, 1024, 691L)]
    [InlineData(230, 1024, 100L)]
    [InlineData(60_000, 60_000, null)]
    public void A_limit_that_only_meminfo_shows_counts_too(int visible, int total, long? heap)
    {
        var settings = SmallMemory.SettingsFor(visible * MiB, [], total * MiB).ToDictionary();

        Assert.Equal(heap, settings.TryGetValue("DOTNET_GCHeapHardLimit", out var limit) ? Convert.ToInt64(limit, 16) / MiB : null);
        Assert.Empty(SmallMemory.SettingsFor(visible * MiB, settings.Keys, total * MiB));
    }

    [Fact]
    public void The_restarted_process_does_not_restart_again()
    {
        var first = SmallMemory.SettingsFor(230 * MiB, []);

        Assert.NotEmpty(first);
        Assert.Empty(SmallMemory.SettingsFor(230 * MiB, first.Select(setting => setting.Name)));
    }
}
