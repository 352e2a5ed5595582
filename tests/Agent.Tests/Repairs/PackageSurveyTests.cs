using NannyOrleans.Agent.Repairs;

namespace NannyOrleans.Agent.Tests.Repairs;

public sealed class PackageSurveyTests
{
    [Theory]
    [InlineData("1.0-1", "2.0-1", "'stable':1,'written':'/a'", false)]
    [InlineData("1.0-1", "1.0-2", "'stable':1,'moved':'/a'", true)]
    [InlineData("1.7.28-1~debian.13~trixie", "1.7.28-2~debian.13~trixie", "'written':'/a','external':'db'", false)]
    [InlineData("1.0-1", "1:1.0-1", "'written':'/a'", true)]
    [InlineData("2.0-beta1", "2.0-rc1", "'written':'/a'", true)]
    [InlineData("1", "2", "'stable':0", false)]
    [InlineData("1", "2", "'external':'db'", true)]
    [InlineData("1", "2", "'unsearched':'/a'", true)]
    public void The_version_decides_which_findings_forbid_a_revert(string from, string to, string data, bool isForbidden)
    {
        var package = Read($$"""{'migrated':'/b','changes':[{'name':'web','old':'{{from}}','new':'{{to}}','data':{ {{data}} } }]}""");

        Assert.Equal(isForbidden, package.MayHaveMigrated);
    }

    [Theory]
    [InlineData("", ",'changed_data':0", false)]
    [InlineData("", ",'changed_data':1", true)]
    [InlineData("", "", true)]
    [InlineData("'migrated':'/b',", ",'changed_data':0", true)]
    public void The_survey_of_an_older_server_still_counts(string migrated, string changed, bool isForbidden) =>
        Assert.Equal(isForbidden, Read($$"""{ {{migrated}}'changes':[{'name':'web','old':'1','new':'2'{{changed}} }]}""").MayHaveMigrated);

    private static SurveyedPackage Read(string document) => PackageSurvey.Read(document.Replace('\'', '"'), null).Packages!.Single();
}
