using System.Globalization;
using NannyOrleans.Domain;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Carries a refusal out of the streams that a file is read through. No message repeats text of the file.</summary>
internal sealed class FeedRefusedException(string code, string message) : Exception(message)
{
    private const string NotUnderstoodCode = "feed-not-understood";
    private const string DownloadAgain = "Download it again from its publisher.";

    /// <summary>What the person is told.</summary>
    public Refusal Refusal { get; } = new(code, message);

    /// <summary>It is none of the feeds.</summary>
    public static FeedRefusedException NotUnderstood(string cause) => new(
        NotUnderstoodCode,
        $"{cause} Use the JSON of Debian's security tracker, Ubuntu's osv-all.tar.xz, "
        + "Alpine's main.json or community.json, or CISA's known_exploited_vulnerabilities.json.");

    /// <summary>It is HTML or XML.</summary>
    public static FeedRefusedException WebPage() => new(
        NotUnderstoodCode,
        "The file is a web page, not a file of advisories. It may be an error page, or the sign-in page of a proxy. "
        + "Check the address and the proxy. In a browser, use \"Save link as\".");

    /// <summary>It is a feed, with too many records that are not understood.</summary>
    public static FeedRefusedException FormatChanged(string title, long odd, long all) => new(
        NotUnderstoodCode,
        string.Create(CultureInfo.InvariantCulture, $"{odd:N0} of {all:N0} records in {title} are not understood. ")
        + "Its format may have changed. Download it again. If that does not help, upgrade NannyOrleans.");

    /// <summary>Its end is missing.</summary>
    public static FeedRefusedException CutOff() => new("feed-cut-off", $"The file is cut off: its end is missing. {DownloadAgain}");

    /// <summary>It breaks the rules of JSON or of its packing.</summary>
    public static FeedRefusedException Damaged(string cause) => new("feed-damaged", $"The file is damaged: {cause}. {DownloadAgain}");

    /// <summary>It has less than each real file.</summary>
    public static FeedRefusedException TooSmall(string cause) => new("feed-nearly-empty", $"{cause} {DownloadAgain}");

    /// <summary>It is above a limit.</summary>
    public static FeedRefusedException TooLarge(string what, long limit, string unit) => new(
        "feed-too-large",
        string.Create(CultureInfo.InvariantCulture, $"{what} has more than {limit:N0} {unit}, which is the limit. ")
        + "Use the file as its publisher offers it. If it is that file, upgrade NannyOrleans.");

    /// <summary>A zip can't be kept while it is read.</summary>
    public static FeedRefusedException NoRoom(string directory) => new(
        "feed-no-room",
        $"The server can't write a copy of the zip file to {directory}. Check the free space and the permissions there. "
        + "Or use Ubuntu's osv-all.tar.xz, which needs no copy.");

    /// <summary>The dictionary of an xz file does not fit into the heap.</summary>
    public static FeedRefusedException NoMemory(long neededBytes, long freeBytes) => new(
        "feed-no-memory",
        string.Create(
            CultureInfo.InvariantCulture,
            $"The server has too little memory to unpack this xz file. It needs {neededBytes >> 20} MiB for that, and has "
            + $"{freeBytes >> 20} MiB free. Give the server more memory. Or pack the file again with gzip, and import it."));

    /// <summary>Runs a step of a library that unpacks. Those throw exceptions of many types for damaged data.</summary>
    public static T WhileUnpacking<T>(string format, Func<T> step)
    {
        try
        {
            return step();
        }
        catch (Exception failure) when (failure is not (FeedRefusedException or OperationCanceledException or OutOfMemoryException))
        {
            throw Damaged($"its {format} data can't be unpacked");
        }
    }
}
