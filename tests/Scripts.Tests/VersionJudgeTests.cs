using System.Globalization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The package managers themselves judge <see cref="VersionOrder"/>, on seeded pairs that mostly differ in one place.</summary>
public sealed class VersionJudgeTests
{
    private const string Pairs = "/tmp/pairs";

    private static readonly string[] Pieces =
        ["0", "1", "2", "9", "10", "00", "01", "20301231", "18446744073709551616", "a", "b", "z", "A", "rc", ".", ".", "..", "+", "~", "~"];

    [Fact]
    public Task Dpkg_agrees() => AssertAgrees(
        PlatformFamily.Debian, DebianBase.Release, TestSize.Of(50, 10_000), ["+deb12u", "ubuntu"], $"""
        while read -r one other; do
            if dpkg --compare-versions "$one" lt "$other"; then echo -1
            elif dpkg --compare-versions "$one" eq "$other"; then echo 0
            elif dpkg --compare-versions "$one" gt "$other"; then echo 1
            fi
        done <{Pairs}
        """);

    [Fact]
    public Task Rpm_agrees() => AssertAgrees(
        PlatformFamily.Rhel, "dnf", TestSize.Of(3_000, 200_000), ["^", "^", "_", ".el9_"], $$"""
        rpm --eval '%{lua: for line in io.lines("{{Pairs}}") do print(rpm.vercmp(line:match("(%S+) (%S+)")) .. " ") end}'
        """);

    [Fact]
    [Long]
    public Task Pacman_agrees() => AssertAgrees(
        PlatformFamily.Arch, "pacman", 10_000, ["^", "_", ".r"], $"xargs -n 2 vercmp <{Pairs}");

    private static async Task AssertAgrees(PlatformFamily family, string system, int count, string[] ownPieces, string judge)
    {
        var random = new Random(1 + (int)family);
        string[] pieces = [.. Pieces, .. ownPieces];
        var pairs = Enumerable.Range(0, count).Select(_ => Pair(random, pieces)).ToList();
        await using var machine = await DebianMachine.Start(release: system);
        machine.Write(Pairs, string.Concat(pairs.Select(pair => $"{pair.One} {pair.Other}\n")));

        var verdicts = (await machine.Succeed(judge)).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(word => Math.Sign(int.Parse(word, CultureInfo.InvariantCulture))).ToList();

        var order = VersionOrder.Of(family);
        Assert.Equal(count, verdicts.Count);
        Assert.Equal([-1, 0, 1], verdicts.Distinct().Order());
        Assert.DoesNotContain(
            pairs.Zip(verdicts), judged => Math.Sign(order.Compare(judged.First.One, judged.First.Other)) != judged.Second);
    }

    private static (string One, string Other) Pair(Random random, string[] pieces)
    {
        string[] parts = [Epoch(), Digit() + Text(4), Release()];
        var one = string.Concat(parts);
        for (var changes = random.Next(1, 3); changes > 0; changes--)
        {
            switch (random.Next(6))
            {
                case 0:
                    parts[0] = Epoch();
                    break;
                case 1:
                    parts[2] = Release();
                    break;
                case 2:
                    parts[1] = parts[1][..random.Next(1, parts[1].Length + 1)] + Text(2);
                    break;
                default:
                    parts[1] = parts[1].Insert(random.Next(1, parts[1].Length + 1), Text(1));
                    break;
            }
        }

        return (one, string.Concat(parts));

        string Digit() => Pick(["0", "1", "1", "2"]);
        string Epoch() => Pick([string.Empty, string.Empty, string.Empty, "0:", "1:", "01:", "2:", "10:"]);
        string Release() => Pick([string.Empty, "-0", $"-{Digit()}{Text(2)}", $"-{Pick(pieces)}", $"-{Digit()}-{Digit()}"]);
        string Text(int most) => string.Concat(random.GetItems(pieces, random.Next(most + 1)));
        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }
}
