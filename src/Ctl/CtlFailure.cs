namespace NannyOrleans.Ctl;

/// <summary>Something that cannot be done, in words for the person who asked.</summary>
internal sealed class CtlFailure : Exception
{
    public CtlFailure(string message)
        : base(message)
    {
    }

    public CtlFailure(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>What the program's exit code is.</summary>
    public int ExitCode { get; init; } = ExitCodes.Failed;

    /// <summary>
    /// Whether the server could not answer: it may be there again in a moment, and may have begun what it was asked for.
    /// </summary>
    public bool IsAway { get; init; }

    /// <summary>Whether the server knows no such thing.</summary>
    public bool IsNotFound { get; init; }

    /// <summary>The code of the server's refusal; null for another failure.</summary>
    public string? Code { get; init; }

    /// <summary>The fields that the server has refused, each with what is wrong; null for another failure.</summary>
    public IReadOnlyDictionary<string, string[]>? Fields { get; init; }

    /// <summary>Gives what the server finds wrong with a member of the request, from <c>nameof</c>; null for nothing.</summary>
    public string[]? ProblemsOf(string member) => Fields?.GetValueOrDefault(FieldPath.NameOf(member));

    /// <summary>Something was typed that can't be meant, and nothing was done.</summary>
    public static CtlFailure Usage(string message) => new(message) { ExitCode = ExitCodes.Usage };
}
