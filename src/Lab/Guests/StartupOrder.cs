using System.Globalization;

namespace NannyOrleans.Lab.Guests;

/// <summary>A guest's `startup: order=,up=,down=`.</summary>
internal static class StartupOrder
{
    /// <summary>Groups guests in the order in which they start. Those without an order come last.</summary>
    public static List<PlacedGuest[]> Group(IEnumerable<PlacedGuest> guests) =>
    [
        .. guests.OrderBy(guest => guest.Vmid).GroupBy(guest => Read(guest, "order") ?? int.MaxValue).OrderBy(wave => wave.Key)
            .Select(wave => wave.ToArray()),
    ];

    public static int? Read(PlacedGuest guest, string key) =>
        (guest.Conf["startup"] ?? "").Split(',').Select(part => part.Split('=')).FirstOrDefault(pair => pair[0] == key) is [_, var value]
            ? int.Parse(value, CultureInfo.InvariantCulture)
            : null;

    public static void WaitAfterStart(PlacedGuest guest) => Thread.Sleep(TimeSpan.FromSeconds(Read(guest, "up") ?? 0));
}
