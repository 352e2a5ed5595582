using System.Net;
using System.Net.NetworkInformation;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using NannyOrleans.Protocol;
using NannyOrleans.Silo.Signing;

namespace NannyOrleans.Api.Hosting;

/// <summary>
/// The certificate from the server's own authority. It is renewed when it is asked for, so none that is near its end is ever shown.
/// It is kept over restarts, because a browser's exception holds for one certificate only.
/// </summary>
/// <param name="authority">Signs it.</param>
/// <param name="file">Where it is kept.</param>
/// <param name="wanted">The names and addresses that it must have now.</param>
/// <param name="clock">The time.</param>
/// <param name="logger">Is told of each new one.</param>
internal sealed partial class OwnCertificate(
    OwnAuthority authority, string file, Func<IEnumerable<string>> wanted, TimeProvider clock, ILogger<OwnCertificate> logger)
{
    /// <summary>Apple's systems refuse a much longer one, also from an authority that a person has added.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromDays(397);

    private static readonly TimeSpan RenewBefore = TimeSpan.FromDays(30);

    /// <summary>For hosts whose clock is behind.</summary>
    private static readonly TimeSpan Backdated = TimeSpan.FromDays(2);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    private readonly Lock looking = new();
    private Issued? current;
    private long lookedAt;

    /// <summary>Addresses that each new certificate gets, but that are no reason for one, because they change by themselves.</summary>
    public Func<IEnumerable<string>> Passing { get; init; } = () => [];

    /// <summary>Who signs it.</summary>
    public OwnAuthority Authority => authority;

    /// <summary>The one to show now.</summary>
    public Issued Current()
    {
        lock (looking)
        {
            var now = clock.GetUtcNow();
            if (current is not null && IsYoung(current, now) && clock.GetElapsedTime(lookedAt) < LookEvery)
            {
                return current;
            }

            lookedAt = clock.GetTimestamp();
            current ??= Kept();
            var names = WantedNames();
            if (current is null || !IsYoung(current, now) || !Fits(current, names))
            {
                names.UnionWith(Passing());
                current = Renewed(names, now);
            }

            return current;
        }
    }

    private static bool IsYoung(Issued issued, DateTimeOffset now)
    {
        var certificate = issued.Context.TargetCertificate;
        return now >= certificate.NotBefore && now + RenewBefore < certificate.NotAfter;
    }

    // An address that is gone may stay: it may be back in a moment, and each new certificate makes browsers warn again.
    private static bool Fits(Issued issued, SortedSet<string> names) =>
        names.IsSubsetOf(issued.Names) && issued.Names.Except(names).All(name => IPAddress.TryParse(name, out _));

    private SortedSet<string> WantedNames()
    {
        try
        {
            return new(wanted(), StringComparer.Ordinal);
        }
        catch (Exception failure) when (failure is NetworkInformationException or IOException or UnauthorizedAccessException
            && current is not null)
        {
            Log.NamesUnknown(logger, failure.Message);
            return new(current.Names, StringComparer.Ordinal);
        }
    }

    private Issued? Kept()
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
            return ServerAuthority.IsFrom(certificate, authority.Certificate) ? Usable(certificate) : null;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null; // a new one is as good
        }
    }

    private Issued Renewed(SortedSet<string> names, DateTimeOffset now)
    {
        var from = now - Backdated;
        var until = from + Life;
        using var certificate = authority.Issue(names, from, until);
        Log.Renewed(logger, names, until);
        try
        {
            KeyFile.Replace(file, $"{certificate.ExportCertificatePem()}\n");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Log.NotKept(logger, file, failure.Message);
        }

        return Usable(certificate);
    }

    private Issued Usable(X509Certificate2 certificate)
    {
        var others = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single();
        HashSet<string> names = [.. others.EnumerateDnsNames(), .. others.EnumerateIPAddresses().Select(OwnNames.Of)];
        return new(SslStreamCertificateContext.Create(authority.WithKey(certificate), [authority.Certificate], offline: true), names);
    }

    /// <summary>A certificate with its key, and what it is for, as <see cref="OwnNames"/> spells it.</summary>
    internal sealed record Issued(SslStreamCertificateContext Context, IReadOnlySet<string> Names);

    private static partial class Log
    {
        [LoggerMessage(5253, LogLevel.Information, "The server has a new certificate for {Names}; it is good until {Until:u}")]
        public static partial void Renewed(ILogger logger, IEnumerable<string> names, DateTimeOffset until);

        [LoggerMessage(5254, LogLevel.Warning, "The new certificate is used, but can't be written to {File}: {Reason}")]
        public static partial void NotKept(ILogger logger, string file, string reason);

        [LoggerMessage(5255, LogLevel.Warning, "This machine's addresses can't be read, so the certificate keeps its names: {Reason}")]
        public static partial void NamesUnknown(ILogger logger, string reason);
    }
}
