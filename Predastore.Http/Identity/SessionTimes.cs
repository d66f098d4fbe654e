namespace Predastore.Http.Identity;

/// <summary>How long temporary credentials live.</summary>
public static class SessionTimes
{
    /// <summary>The longest that anybody can ask for, in seconds.</summary>
    public const int SecondsMax = 129_600;

    /// <summary>The same as a time.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(SecondsMax);
}
