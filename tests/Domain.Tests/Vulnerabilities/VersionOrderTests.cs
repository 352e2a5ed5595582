using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Tests.Vulnerabilities;

/// <summary>The documented rules. In Scripts.Tests the real dpkg, rpm and pacman judge many more pairs.</summary>
public sealed class VersionOrderTests
{
    [Theory]
    [InlineData(PlatformFamily.Debian, "0~ 0 3.5~rc1-1 3.5-1~deb12u1 3.5-1 3.5-1+b1 3.5-1+deb12u2 3.5-1+deb12u10 3.5-2 3.5a-1 3.5+dfsg-1")]
    [InlineData(PlatformFamily.Debian, "3.5-9 3.5-1-1 3.5.1-1 3.10-1 99999999999999999999999 1:0.1 1:0.1:2 2:0 10:0")]
    [InlineData(PlatformFamily.Rhel, "3.5~rc1 3.5 3.5-1.el9 3.5-1.el9_4 3.5-1.el9_10 3.5-2 3.5^git1 3.5^git1.2 3.5a 3.5.1 1:0.1")]
    [InlineData(PlatformFamily.Suse, "3.5-150500.5.9.1 3.5-150500.5.10.1 3.5-150600.1 3.5.b 3.5.0")]
    [InlineData(PlatformFamily.Arch, "3.5a-1 3.5beta-1 3.5rc-1 3.5-1 3.5-1.1 3.5-2 3.5.a-1 3.5.1-1 3.5..1-1 1:0.1-1")]
    [InlineData(PlatformFamily.Alpine, "3.5_alpha 3.5_beta 3.5_pre 3.5_rc 3.5 3.5_cvs 3.5_svn 3.5_git 3.5_hg 3.5_p 3.5a 3.5z 3.5.0")]
    [InlineData(PlatformFamily.Alpine, "3.5_rc2-r7 3.5_rc10 3.5 3.5-r0 3.5-r9 3.5-r10 3.5~0f-r0 3.5~a1-r0 3.5_p1")]
    [InlineData(PlatformFamily.Alpine, "3.5_p1_rc1 3.5_p1 3.5_p1-r1 3.5_p2")]
    [InlineData(PlatformFamily.Alpine, "0 3.0 3.005 3.05 3.1 3.9 3.10 3.99999999999999999999999 10")]
    public void Each_version_is_older_than_all_after_it(PlatformFamily family, string ascending)
    {
        var versions = ascending.Split(' ');
        foreach (var (first, one) in versions.Index())
        {
            foreach (var (second, other) in versions.Index())
            {
                Assert.True(first.CompareTo(second) == Math.Sign(VersionOrder.Of(family).Compare(one, other)), $"{one} and {other}");
            }
        }
    }

    [Theory]
    [InlineData(PlatformFamily.Debian, "0:3.05-0", "3.5")]
    [InlineData(PlatformFamily.Rhel, "0:3_05+-1", "3.5-1")]
    [InlineData(PlatformFamily.Arch, "3.5-7", "3.5")]
    [InlineData(PlatformFamily.Alpine, "03.5_p01-r01", "3.5_p1-r1")]
    public void Some_spellings_are_one_version(PlatformFamily family, string one, string other) =>
        Assert.Equal(0, VersionOrder.Of(family).Compare(one, other));

    [Theory]
    [InlineData(PlatformFamily.Debian)]
    [InlineData(PlatformFamily.Rhel)]
    [InlineData(PlatformFamily.Arch)]
    [InlineData(PlatformFamily.Alpine)]
    public void Any_text_is_ordered_the_same_from_both_sides_without_allocating(PlatformFamily family)
    {
        var random = new Random(7);
        string[] pieces = ["0", "1", "9", ":", "-", "-r", ".", "~", "^", "_", "_p", "_rc", "a", "Z", " ", "\0", "é", "٣", "\ud800"];
        var texts = Enumerable.Range(0, TestSize.Of(80, 1_500))
            .Select(_ => string.Concat(random.GetItems(pieces, random.Next(6)))).Append(null).ToArray();
        var order = VersionOrder.Of(family);

        Assert.Equal(0, CountUneven());

        // The runtime adds bytes of its own to some rounds. Code that allocates does so in all of them.
        long[] allocated = [BytesOfOneRound(), BytesOfOneRound(), BytesOfOneRound()];
        Assert.Equal(0, allocated.Min());

        long BytesOfOneRound()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            CountUneven();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        int CountUneven()
        {
            var count = 0;
            foreach (var one in texts)
            {
                foreach (var other in texts)
                {
                    count += Math.Abs(Math.Sign(order.Compare(one, other)) + Math.Sign(order.Compare(other, one)));
                }
            }

            return count;
        }
    }
}
