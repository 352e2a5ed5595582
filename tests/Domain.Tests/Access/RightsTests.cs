using CsCheck;
using NannyOrleans.Domain.Access;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Access;

public sealed class RightsTests
{
    private static readonly ClusterId A = ClusterId.Parse("caaaaaaaaaaaaaaaa");
    private static readonly ClusterId B = ClusterId.Parse("cbbbbbbbbbbbbbbbb");
    private static readonly ClusterId Machine = ClusterId.Parse("m0123456789abcdef");

    [Theory]
    [InlineData("", Permissions.None, Permissions.None, "nobody said anything")]
    [InlineData("viewer", Permissions.View, Permissions.View, "everywhere")]
    [InlineData("operator", Permissions.View | Permissions.Operate, Permissions.View | Permissions.Operate, "who operates sees")]
    [InlineData(
        "approver", Permissions.View | Permissions.Approve, Permissions.View | Permissions.Approve, "who approves does not operate")]
    [InlineData("supervisor", Permissions.View | Permissions.Operate | Permissions.Force, Permissions.View | Permissions.Operate | Permissions.Force, "not every operator may force")]
    [InlineData("administrator", Permissions.All, Permissions.All, "all")]
    [InlineData("operator@caaaaaaaaaaaaaaaa", Permissions.View | Permissions.Operate, Permissions.None, "the other cluster is not there")]
    [InlineData("viewer operator@cbbbbbbbbbbbbbbbb", Permissions.View, Permissions.View | Permissions.Operate, "more on one")]
    [InlineData("operator@caaaaaaaaaaaaaaaa approver@caaaaaaaaaaaaaaaa", Permissions.View | Permissions.Operate | Permissions.Approve, Permissions.None, "two roles on one")]
    public void Roles_add_up_where_they_are_given(string grants, Permissions onA, Permissions onB, string why)
    {
        var rights = new Rights(Read(grants));
        Assert.True((onA, onB) == (rights.On(A), rights.On(B)), why);
    }

    [Theory]
    [InlineData("viewer", true, true, true)]
    [InlineData("viewer@caaaaaaaaaaaaaaaa", true, false, false)]
    [InlineData("viewer@m0123456789abcdef approver@cbbbbbbbbbbbbbbbb", false, true, true)]
    [InlineData("", false, false, false)]
    public void What_no_role_reaches_is_not_seen(string grants, bool seesA, bool seesB, bool seesMachine)
    {
        var sight = new Rights(Read(grants)).ClusterScope;
        Assert.Equal((seesA, seesB, seesMachine), (sight.Sees(A), sight.Sees(B), sight.Sees(Machine)));
    }

    [Fact]
    public void A_tokens_scope_takes_away_and_never_adds() => Gen.Select(GenGrants, GenPermission, GenPermission).Repeatable().Sample((grants, one, other) =>
    {
        var (whole, cut) = (new Rights(grants), new Rights(grants, one & other));
        Assert.Equal(whole.On(A) & one & other, cut.On(A));
        Assert.Equal(whole.Everywhere & one & other, cut.Everywhere);
        Assert.Equal(cut.On(A), new Rights(grants, one).On(A) & other);
    });

    [Fact]
    public void Everywhere_is_at_most_what_is_on_each_and_that_at_most_anywhere() => GenGrants.Repeatable().Sample(grants =>
    {
        var rights = new Rights(grants);
        foreach (var cluster in new[] { A, B, Machine })
        {
            Assert.Equal(rights.Everywhere, rights.Everywhere & rights.On(cluster));
            Assert.Equal(rights.On(cluster), rights.On(cluster) & rights.Anywhere);
            Assert.Equal(rights.On(cluster).HasFlag(Permissions.Operate), rights.Allowed(Permissions.Operate).Sees(cluster));
        }
    });

    [Fact]
    public void A_grant_reads_as_it_is_written() => GenGrant.Repeatable().Sample(grant =>
    {
        Assert.True(Grant.TryParse(grant.ToString(), out var read));
        Assert.Equal(grant, read);
    });

    [Theory]
    [InlineData("")]
    [InlineData("root")]
    [InlineData("Administrator")]
    [InlineData("3")]
    [InlineData("administrator@")]
    [InlineData("administrator@pve")]
    [InlineData("operator@caaaaaaaaaaaaaaaa@cbbbbbbbbbbbbbbbb")]
    public void What_is_no_grant_grants_nothing(string text) => Assert.False(Grant.TryParse(text, out _));

    private static Gen<Grant> GenGrant => Gen.Select(Gen.Enum<Role>(), Gen.OneOf((ClusterId?)null, A, B, Machine), (role, cluster) => new Grant(role, cluster));

    private static Gen<Grant[]> GenGrants => GenGrant.Array[0, 5];

    private static Gen<Permissions> GenPermission => Gen.Int[0, (int)Permissions.All].Select(bits => (Permissions)bits);

    private static Grant[] Read(string grants) =>
    [
        .. grants.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text =>
        {
            Assert.True(Grant.TryParse(text, out var grant), text);
            return grant;
        }),
    ];
}
