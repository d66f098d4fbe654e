namespace Predastore.Shards.Crypto;

/// <summary>A master key is refused. The message is one line for an operator and says what to do.</summary>
public sealed class MasterKeyException : Exception
{
    /// <summary>With the operator's line.</summary>
    public MasterKeyException(string message) : base(message)
    {
    }

    /// <summary>With the operator's line and what caused it.</summary>
    public MasterKeyException(string message, Exception cause) : base(message, cause)
    {
    }

    /// <summary>
    /// True if a file is missing or holds no key. Only the caller knows whether a new key would do, so it adds that advice.
    /// </summary>
    public bool LacksKey { get; init; }
}
