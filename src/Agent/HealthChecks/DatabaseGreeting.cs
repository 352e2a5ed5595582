using System.Buffers.Binary;
using System.Text;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// Opens a connection to an SQL database, and hangs up before sending a password. The answer is <see cref="Greeting.Welcome"/>, the
/// server's error code, or null for anything else.
/// </summary>
internal static class DatabaseGreeting
{
    /// <summary>PostgreSQL's SQLSTATE while it starts, recovers or shuts down.</summary>
    public const string StartingUp = "57P03";

    private const string NoHbaEntry = "28000";
    private const string HostNotAllowed = "1130";

    /// <summary>True for an answer that follows from the configuration, unlike a lack of free connections.</summary>
    public static bool IsLasting(string answer) => answer is Greeting.Welcome or NoHbaEntry or HostNotAllowed;

    /// <summary>Sends the startup message of protocol 3.0 for a role that nobody uses, so that no account can get locked.</summary>
    public static async Task<string?> GreetPostgreSql(Stream stream, CancellationToken limit)
    {
        byte[] body = [0, 3, 0, 0, .. "user\0nannyorleans-probe\0database\0postgres\0\0"u8];
        byte[] startup = [0, 0, 0, (byte)(4 + body.Length), .. body];
        await stream.WriteAsync(startup, limit);
        var header = new byte[5];
        await stream.ReadExactlyAsync(header, limit);
        if (header is not [(byte)'R' or (byte)'E', 0, 0, _, _])
        {
            return null;
        }

        // Leaving data unread would reset the connection, which the server logs.
        var reply = new byte[4096];
        var announced = Math.Clamp(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4, 0, reply.Length);
        var length = await stream.ReadAtLeastAsync(reply, announced, throwOnEndOfStream: false, limit);
        if (header[0] is (byte)'R')
        {
            return Greeting.Welcome;
        }

        var fields = Encoding.ASCII.GetString(reply, 0, length).Split('\0');
        return Array.Find(fields, field => field.Length is 6 && field[0] is 'C' && field.All(char.IsAsciiLetterOrDigit))?[1..];
    }

    /// <summary>Reads the first packet of MariaDB or MySQL, and sends nothing.</summary>
    public static async Task<string?> GreetMySql(Stream stream, CancellationToken limit)
    {
        const byte Handshake = 10, Error = 0xFF;
        var packet = new byte[1024];
        await stream.ReadAtLeastAsync(packet, 7, throwOnEndOfStream: true, limit);
        return packet[4] switch
        {
            Handshake => Greeting.Welcome,
            Error => $"{BinaryPrimitives.ReadUInt16LittleEndian(packet.AsSpan(5))}",
            _ => null,
        };
    }
}
