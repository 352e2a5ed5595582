using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Tests.Readers;

public sealed class CveNumberTests
{
    [Theory]
    [InlineData("CVE-2024-3094")]
    [InlineData("  cve-2024-3094\n")]
    [InlineData("2024-3094")]
    [InlineData("cve 2024 3094")]
    [InlineData("CVE_2024_3094")]
    [InlineData("CVE\u20132024\u20113094")]
    [InlineData("CVE-2024-30\u00AD94")]
    [InlineData("\u201CCVE-2024-3094\u201D")]
    [InlineData("(CVE-2024-3094).")]
    [InlineData("UBUNTU-CVE-2024-3094")]
    [InlineData("https://tracker.example/tracker/CVE-2024-3094")]
    [InlineData("https://cve.example/CVERecord?id=CVE-2024-3094#top")]
    [InlineData("https:%2F%2Ftracker.example%2Fcve-2024-3094%2F")]
    public void A_number_is_read_as_people_paste_it(string typed) => Assert.Equal("CVE-2024-3094", CveNumbers.Read(typed).Value);

    [Theory]
    [InlineData("temp-0841856-b18baf", "TEMP-0841856-B18BAF")]
    [InlineData("https://tracker.example/tracker/TEMP-0000000-A1B2C3?x=1", "TEMP-0000000-A1B2C3")]
    [InlineData("xsa-458", "XSA-458")]
    [InlineData("CVE-2021-1234567", "CVE-2021-1234567")]
    public void The_ids_of_distributions_are_numbers_too(string typed, string id) => Assert.Equal(id, CveNumbers.Read(typed).Value);

    [Theory]
    [InlineData(null, "is missing")]
    [InlineData("openssl", "is not the number")]
    [InlineData("CVE-2024-309", "is not the number")]
    [InlineData("CVE-2024-3094O", "is not the number")]
    [InlineData("CVE-24-3094", "is not the number")]
    [InlineData("CVE-2024-3094, CVE-2024-6387", "several numbers")]
    public void What_could_be_another_number_is_refused(string? typed, string problem) =>
        Assert.Contains(problem, CveNumbers.Read(typed).Problem);
}
