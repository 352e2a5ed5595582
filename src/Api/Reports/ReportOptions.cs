using NannyOrleans.Silo;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Api.Reports;

/// <summary>What reports say of the installation. Section <c>Reports</c>.</summary>
internal sealed class ReportOptions
{
    /// <summary>The name on a compliance report, such as <c>Example Ltd</c>. Without it, the report has the server's address.</summary>
    [Setting(SettingForm.Text)]
    public string? Organisation { get; set; }

    /// <summary>Reads the section.</summary>
    /// <exception cref="CannotStartException">A value can't be read.</exception>
    public static ReportOptions Read(IConfiguration configuration) => Section.Read<ReportOptions>(configuration, "Reports");
}
