namespace NannyOrleans.Silo.Advisories;

/// <summary>A file has stopped arriving. It is no <see cref="TimeoutException"/>, which means that a silo has not answered.</summary>
public sealed class SilentSenderException : Exception
{
    /// <summary>With the usual words.</summary>
    public SilentSenderException()
        : base($"Nothing of the file has arrived for {ArrivingFile.LongestSilence.TotalMinutes:F0} minutes. The stored data stays.")
    {
    }

    /// <summary>With other words.</summary>
    public SilentSenderException(string message)
        : base(message)
    {
    }

    /// <summary>With a cause.</summary>
    public SilentSenderException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
