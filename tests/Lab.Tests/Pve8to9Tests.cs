namespace NannyOrleans.Lab.Tests;

[Long]
public sealed class Pve8to9Tests(MixedLab shared) : IClassFixture<MixedLab>
{
    [Fact]
    public async Task It_is_there_from_8_4_on_and_ends_with_0_also_with_a_failure()
    {
        var lab = shared.Lab;
        Assert.False(File.Exists($"{lab.Root("mid")}/usr/bin/pve8to9"));
        var before = await lab.Must("late", "pve8to9 --full");
        Assert.Contains("WARN: guests that run here: 1.", before, StringComparison.Ordinal);
        Assert.EndsWith("\e[0mFAILURES: 0\n", before, StringComparison.Ordinal);

        Assert.Equal(0, (await lab.Verb("host", "old", "off")).ExitCode);

        var after = await lab.Must("new", "pve8to9 --full");
        Assert.Contains("\e[1;31mFAIL: hosts that are offline: 1\n\e[0m", after, StringComparison.Ordinal);
        Assert.Contains("FAILURES: 1\n", after, StringComparison.Ordinal);
    }
}
