namespace NannyOrleans.Contracts.People;

/// <summary>The limits of a password, in characters.</summary>
public static class PasswordLength
{
    /// <summary>The least length.</summary>
    public const int Least = 12;

    /// <summary>The greatest length: hashing a longer one takes time.</summary>
    public const int Most = 256;
}
