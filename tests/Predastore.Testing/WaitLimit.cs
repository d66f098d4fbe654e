using System.Globalization;

namespace Predastore.Testing;

/// <summary>
/// How long a test waits for something that must happen. A busy machine can miss any short deadline, so the quick tests and the
/// gate raise them all to TEST_HANG_SECONDS, which only a hang exceeds. Every other run keeps the time that the test names.
/// </summary>
public static class WaitLimit
{
    private static readonly TimeSpan Hang = Environment.GetEnvironmentVariable("TEST_HANG_SECONDS") is { Length: > 0 } text
        ? TimeSpan.FromSeconds(int.Parse(text, CultureInfo.InvariantCulture))
        : TimeSpan.Zero;

    /// <summary>True in a run whose result must not depend on the speed of the machine.</summary>
    public static bool DetectsOnlyHangs => Hang > TimeSpan.Zero;

    public static TimeSpan Of(TimeSpan limit) => limit > Hang ? limit : Hang;

    public static TimeSpan Seconds(double seconds) => Of(TimeSpan.FromSeconds(seconds));
}
