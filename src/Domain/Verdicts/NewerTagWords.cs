using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Verdicts;

/// <summary>The words for a higher version than an image's tag.</summary>
public static class NewerTagWords
{
    /// <summary>Puts what exists, and where to change the tag, before an item's other reason; null when it has neither.</summary>
    public static string? Before(string? reason, ApplicationSeen item)
    {
        if (item.NewerTag is not { } newer)
        {
            return reason;
        }

        return reason is null ? Of(newer) : $"{Of(newer)} {reason}";
    }

    /// <summary>What exists, and where to change the tag, in whole sentences.</summary>
    public static string Of(NewerTag newer)
    {
        var exists = newer.InSameLine is { } near ? $"{newer.Tag} exists, and so does {near}." : $"{newer.Tag} exists.";
        var place = newer switch
        {
            { File: { } file, Line: { } line } => $"in line {line} of {file}",
            { File: { } file } => $"in {file}",
            _ => "where the container is described",
        };
        return newer.Optional
            ? $"{exists} Its own tag is still kept by its makers, so you need not change it {place}."
            : $"{exists} Read its release notes, and change the tag {place}.";
    }
}
