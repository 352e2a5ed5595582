using System.Text.RegularExpressions;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The scripts have to work with whichever awk a machine has. <see cref="ChosenAwk"/> runs all other tests with each.</summary>
public sealed class AwkTests
{
    [Long]
    [Theory]
    [InlineData("gawk")]
    [InlineData("mawk")]
    [InlineData("busybox")]
    public async Task An_update_that_brings_a_new_package_is_reported(string awk)
    {
        await using var machine = await DebianMachine.Start();
        await machine.InstallAwk(awk);
        await machine.Install(new Package("web", "1"));
        await machine.Publish(new Package("web", "2") { Fields = "Depends: newlib" }, new Package("newlib", "1"));

        Assert.Equal(["newlib - 1", "web 1 2"], (await machine.Patch()).Succeeded().Changes);
    }

    // gawk 5.3.2 corrupts an unset element that is passed to a function, and crashes when it is next read. Whether an element is set
    // depends on the machine's data, so the scripts always pass a copy: f(list[key] ""), or f(list[key] + 0) for a number.
    [Theory]
    [MemberData(nameof(ScriptShapeTests.Scripts), MemberType = typeof(ScriptShapeTests))]
    public void No_array_element_is_passed_directly_to_a_function(string script)
    {
        const string Text = """ "(\\.|[^"\\])*" """;
        const string Balanced = $"""(?> {Text} | [^][()"] | (?<open>[[(]) | (?<-open>[])]) )*? (?(open)(?!))""";
        var source = CatalogueScript.Of(script);
        var functions = string.Join('|', Regex.Matches(source, @"\bfunction (\w+)\(").Select(match => match.Groups[1].Value));
        var call = $@"\b({functions})\( ({Balanced} [,?:])? \s* \w+\[ {Balanced} \] \s* [,:)]";

        Assert.Empty(Regex.Matches(source, call, RegexOptions.IgnorePatternWhitespace).Select(match => match.Value));
    }
}
