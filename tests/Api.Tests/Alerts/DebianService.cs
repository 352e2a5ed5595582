using System.Diagnostics;

namespace NannyOrleans.Api.Tests.Alerts;

/// <summary>
/// Postfix or ntfy of Debian 13 on loopback, in a copy of that system. It has its own mounts and processes, which all end with the first.
/// </summary>
internal sealed class DebianService : IAsyncDisposable
{
    private const string Enter = """
        set -e
        system=$1 place=$2
        shift 2
        mkdir "$place/copy" "$place/own"
        mount -t tmpfs -o size=1g copy "$place/copy"
        cd "$place/copy"
        mkdir upper work root
        mount -t overlay overlay -o "lowerdir=$system,upperdir=$PWD/upper,workdir=$PWD/work" root
        mkdir root/own
        mount --bind "$place/own" root/own
        mount -t proc proc root/proc
        mount -t tmpfs -o mode=755,size=1m dev root/dev
        for device in null urandom; do touch "root/dev/$device" && mount --bind "/dev/$device" "root/dev/$device"; done
        exec env -i PATH=/usr/sbin:/usr/bin chroot root sh -ec "$@"
        """;

    // It asks no DNS, and passes nothing on.
    private const string Postfix = """
        cd /own
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=relay -keyout key.pem -out cert.pem
        openssl x509 -in cert.pem -noout -fingerprint -sha256 >fingerprint
        install -d -o nobody mail
        touch /etc/postfix/main.cf log
        postconf compatibility_level=3.10 myhostname=relay.example.org mydestination= inet_interfaces=127.0.0.1 inet_protocols=ipv4 \
            smtpd_peername_lookup=no default_transport=error relay_transport=error alias_maps= alias_database= \
            maillog_file=/own/log maillog_file_prefixes=/own \
            virtual_mailbox_domains=example.org virtual_mailbox_base=/own/mail virtual_uid_maps=static:65534 virtual_gid_maps=static:65534 \
            'virtual_mailbox_maps=inline:{ann@example.org=ann/,bob@example.org=bob/}' \
            smtpd_helo_required=yes \
            'smtpd_helo_restrictions=reject_invalid_helo_hostname,reject_non_fqdn_helo_hostname,check_helo_access inline:{bad.lan=REJECT}' \
            smtpd_tls_security_level=may smtpd_tls_cert_file=/own/cert.pem smtpd_tls_key_file=/own/key.pem smtpd_tls_received_header=yes
        postconf -MX smtp/inet
        postconf -M "$1/inet=$1 inet n - n - - smtpd" "$2/inet=$2 inet n - n - - smtpd -o smtpd_tls_wrappermode=yes"
        postconf -F '*/*/chroot=n'
        postfix start
        exec tail -n +1 -f log
        """;

    private const string Ntfy = """
        cd /own
        new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
        $new -subj /CN=authority -keyout ca.key -out ca.pem
        $new -subj /CN=ntfy -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca.key \
            -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE
        openssl x509 -in ca.pem -outform der -out ca.cer
        touch users.db
        export NTFY_AUTH_FILE=/own/users.db NTFY_AUTH_DEFAULT_ACCESS=deny-all
        NTFY_PASSWORD=p@ss ntfy user add --role=admin ann
        ntfy token add ann 2>&1 | grep -o 'tk_[a-z0-9]*' >token
        export NTFY_VISITOR_REQUEST_LIMIT_BURST=10000 # the test asks for messages several times a second
        exec ntfy serve --listen-http "127.0.0.1:$1" --listen-https "127.0.0.1:$2" --cert-file cert.pem --key-file key.pem
        """;

    private readonly DataDirectory directory = new();
    private readonly RunningProgram program;

    private DebianService(string system, string script) => program = new(
        [
            "unshare", "--mount", "--pid", "--kill-child", "sh", "-c", Enter,
            "sh", system, directory.Path, script, "sh", $"{Port}", $"{TlsPort}",
        ],
        new Dictionary<string, string>());

    /// <summary>HTTP, or SMTP with STARTTLS.</summary>
    public int Port { get; } = NannyOrleans.Tests.Support.Port.Free();

    /// <summary>The port that begins with TLS.</summary>
    public int TlsPort { get; } = NannyOrleans.Tests.Support.Port.Free();

    public static Task<DebianService> StartPostfix() => Start(Postfix, "daemon started");

    public static Task<DebianService> StartNtfy() => Start(Ntfy, "Listening on");

    /// <summary>A file that the service has written.</summary>
    public string PathOf(string file) => directory.PathOf($"own/{file}");

    public Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor) =>
        program.WithLog(Waiting.Until(ask, isThere, waitedFor));

    public async ValueTask DisposeAsync()
    {
        await program.DisposeAsync();
        directory.Dispose();
    }

    private static async Task<DebianService> Start(string script, string readyLine)
    {
        var isPossible = Environment.IsPrivilegedProcess && File.Exists("/usr/bin/mmdebstrap");
        Assert.SkipUnless(isPossible || Environment.GetEnvironmentVariable("CI") is not null, "Debian 13 needs root and mmdebstrap.");

        // No limit: the first time, it takes as long as the mirror lets it.
        var start = new ProcessStartInfo(BuiltProgram.Of("Lab"), ["bases", "receivers"]) { RedirectStandardOutput = true };
        using var lab = Process.Start(start)!;
        var system = (await lab.StandardOutput.ReadToEndAsync()).Trim();
        await lab.WaitForExitAsync();
        Assert.True(lab.ExitCode is 0, $"`nanny-lab bases receivers` ended with {lab.ExitCode}.");

        var service = new DebianService(system, script);
        try
        {
            await service.program.Line(readyLine);
            return service;
        }
        catch
        {
            await service.DisposeAsync();
            throw;
        }
    }
}
