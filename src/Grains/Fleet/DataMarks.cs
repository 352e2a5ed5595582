using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using NannyOrleans.Grains.History;

namespace NannyOrleans.Grains.Fleet;

/// <summary>
/// Writes and reads data marks. A mark names an entry of the audit log with its hash. That log records every change and only grows, so
/// data without this entry has gone back, however much was written since. Marks are signed, because one agent's mark pauses the fleet.
/// </summary>
/// <param name="key">A key of this installation.</param>
public sealed class DataMarks(byte[] key)
{
    private const int Digits = 32;

    internal string Write(long generation, AuditRecord? entry)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{generation}.{entry?.Sequence ?? 0}.{HashOf(entry)}");
        return $"{text}.{Sign(text)}";
    }

    /// <summary>Returns null for anything that this installation has not written.</summary>
    internal Position? Read(string? mark)
    {
        if (mark?.Split('.') is not [var generation, var sequence, var hash, var signature])
        {
            return null;
        }

        var expected = Sign($"{generation}.{sequence}.{hash}");
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes(signature)))
        {
            return null;
        }

        return new(long.Parse(generation, CultureInfo.InvariantCulture), long.Parse(sequence, CultureInfo.InvariantCulture), hash);
    }

    private static string HashOf(AuditRecord? entry) => string.Concat(entry?.Hash.Take(Digits) ?? "0");

    private string Sign(string text) => Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)))[..Digits];

    internal sealed record Position(long Generation, long Sequence, string Hash)
    {
        public async Task<bool> IsIn(IAuditLog audit) => Sequence is 0
            || (await audit.Find(new(1) { Before = Sequence + 1 }) is [var entry] && entry.Sequence == Sequence && HashOf(entry) == Hash);
    }
}
