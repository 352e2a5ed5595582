using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Protections;

public sealed class RollbackHoldLimitTests
{
    private static readonly ClusterId Cluster = ClusterId.Parse("c0123456789abcdef");

    [Fact]
    public void After_a_rollback_of_thousands_of_guests_each_has_its_hold_and_people_can_still_hold_packages()
    {
        var versions = Enumerable.Range(0, 25).ToDictionary(number => $"lib{number}", _ => "2.0");
        IReadOnlyList<ExceptionRecord> holds = [];
        for (var guest = 0; guest < 2500; guest++)
        {
            var added = HoldRules.Add(holds, Hold(guest, [.. versions.Keys]) with { Versions = versions }, Some.Noon);
            Assert.Null(added.Refusal);
            holds = added.Value!;
        }

        Assert.All(holds, hold => Assert.Equal(25, hold.PackageNames.Count));
        Assert.Null(HoldRules.Add(holds, Hold(5000, ["postgresql-*"]), Some.Noon).Refusal);
    }

    private static ExceptionRecord Hold(int number, string[] packages) => new()
    {
        Id = ExceptionId.Parse($"01M83HW1FS84TH{number:D12}"),
        Target = new(Cluster, new(100 + number), null),
        AgentId = $"{Cluster}-lxc-{100 + number}",
        PackageNames = packages,
        CreatedBy = "admin",
        CreatedAt = Some.Noon,
    };
}
