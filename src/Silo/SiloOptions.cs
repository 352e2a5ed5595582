using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Readers;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Silo;

/// <summary>Where a silo keeps its data and where it listens. Section <c>Silo</c>.</summary>
public sealed class SiloOptions
{
    /// <summary>The configuration section.</summary>
    public const string Section = "Silo";

    /// <summary>
    /// A connection string. All processes with the same one form one installation. A password is better kept in the file that its
    /// <c>Passfile</c> names. Without this setting, one process keeps the data in SQLite files.
    /// </summary>
    [Setting(SettingForm.Connection)]
    public string Postgres { get; set; } = string.Empty;

    /// <summary>Whether the data lies in PostgreSQL.</summary>
    public bool OnPostgres => Postgres.Length > 0;

    /// <summary>
    /// The directory for the keys and, without PostgreSQL, the databases. It is made with mode 0700. A relative path begins in the working
    /// directory.
    /// </summary>
    [Required]
    public string DataDirectory { get; set; } = "data";

    /// <summary>
    /// With <c>false</c>, this API process uses separate <c>nanny-silo</c> processes. It finds them in PostgreSQL. Without PostgreSQL it
    /// uses the one on this machine.
    /// </summary>
    public bool Embedded { get; set; } = true;

    /// <summary>
    /// With PostgreSQL: the address or name at which other processes reach this silo. It listens only there, and only to those who have the
    /// installation's <c>silo-tls.pem</c>.
    /// </summary>
    [Required]
    [Setting(SettingForm.Word)]
    public string Address { get; set; } = "127.0.0.1";

    /// <summary>The port on which silos talk to each other. With 0 the silo takes a free one.</summary>
    [Range(0, 65535)]
    public int Port { get; set; } = 11111;

    /// <summary>The port of a separate silo to which API processes connect. An embedded silo has none.</summary>
    [Range(1, 65535)]
    public int GatewayPort { get; set; } = 30000;

    /// <summary>
    /// With PostgreSQL: the seconds in which a silo must answer the other silos. They are few, so that a frozen silo is found before a call
    /// to it times out. Use the same value in all processes.
    /// </summary>
    [Range(1, 3)]
    public int ProbeSeconds { get; set; } = 1;

    /// <summary>
    /// How many guests of one host are updated at the same time. By default, up to four more may be waiting for their health checks after
    /// the installation. If you set a value, those guests count too. A guest that waits for a lock, snapshot or backup doesn't count until
    /// it installs, so up to twice as many may briefly overlap.
    /// </summary>
    [Range(1, 64)]
    public int GuestJobsAtOnce { get; set; } = 4;

    /// <summary>
    /// How often hosts, running containers and other machines are checked for updates: <c>daily</c>, <c>weekly</c> or <c>off</c>. You can
    /// add hours in the server's time zone: <c>daily 22:00-06:00</c>. A new, updated or restarted container is checked soon, also outside
    /// these hours.
    /// </summary>
    [Required]
    [Setting(SettingForm.Word)]
    [RegularExpression(CheckRhythm.Pattern, ErrorMessage = "It must be off, daily or weekly, also with hours: daily 22:00-06:00.")]
    public string UpdateChecks { get; set; } = "daily";

    /// <summary>
    /// Every so many seconds, the server searches for alerts and tries to send them. A large fleet is searched less often.
    /// </summary>
    [Range(1, 3600)]
    public int AlertSeconds { get; set; } = 15;

    /// <summary>How many days ended tasks with their output, and ended rolling updates, are kept.</summary>
    [Range(1, 36500)]
    public int OperationDays { get; set; } = 400;

    /// <summary>
    /// Reads and checks the section. A process needs it while it is being put together, which is before the host would validate it.
    /// </summary>
    /// <exception cref="CannotStartException">A value can't be read.</exception>
    /// <exception cref="OptionsValidationException">A value is out of its range.</exception>
    public static SiloOptions Read(IConfiguration configuration)
    {
        var options = NannyOrleans.Silo.Section.Read(configuration, Section, new SiloOptionsValidator());
        if (options.OnPostgres && PostgresSetting.Problem(options.Postgres) is { } problem)
        {
            throw NannyOrleans.Silo.Section.Wrong("Silo:Postgres", problem);
        }

        var isNumbers = options.Address.All(letter => char.IsAsciiDigit(letter) || letter is '.');
        if (options.OnPostgres && isNumbers && ListenAddresses.IpAddress(options.Address) is null)
        {
            var cure = $"{Reading.Quote(options.Address)} is not an IP address. Write its four numbers, such as 192.0.2.11.";
            throw NannyOrleans.Silo.Section.Wrong("Silo:Address", cure);
        }

        return options;
    }

    /// <summary>A file's path inside the data directory.</summary>
    public string PathOf(string file) => Path.Combine(Path.GetFullPath(DataDirectory), file);

    /// <summary>Makes the data directory if it is not there; only its owner may look inside, and into its files whoever may look inside.</summary>
    /// <exception cref="CannotStartException">It can't be made, or nothing can be written in it.</exception>
    public void MakeDataDirectory()
    {
        try
        {
            Directory.CreateDirectory(DataDirectory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            using var probe = new FileStream(PathOf($".write-test-{Environment.ProcessId}"), FileMode.Create, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose);
            PrivateFiles.TakeFromOthers(DataDirectory);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new CannotStartException(
                $"The data directory {Path.GetFullPath(DataDirectory)} can't be written: {refused.Message.TrimEnd('.')}. "
                + "Give it to the server's user, or name another one in NANNY_Silo__DataDirectory.",
                refused);
        }
    }
}

[OptionsValidator]
internal sealed partial class SiloOptionsValidator : IValidateOptions<SiloOptions>;
