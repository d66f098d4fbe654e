using Microsoft.Extensions.Logging;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// Says why requests were denied. Anybody can cause denials, so only the first of each minute are logged as information,
/// all others for debugging only.
/// </summary>
public sealed partial class DenialLog(ILogger log, TimeProvider time)
{
    /// <summary>Denials in a minute that are logged as information.</summary>
    public const int InMinuteMax = 30;

    private readonly Lock _lock = new();
    private long _minute;
    private long _count;

    public void Write(string id, string why)
    {
        (bool first, long left) = Count();
        if (left > 0)
            LeftOut(log, left);
        if (first)
            Denied(log, id, Clean(why));
        else if (log.IsEnabled(LogLevel.Debug))
            DeniedToo(log, id, Clean(why));
    }

    [LoggerMessage(1, LogLevel.Information, "Request {Id} was denied: {Why}")]
    private static partial void Denied(ILogger log, string id, string why);

    [LoggerMessage(2, LogLevel.Debug, "Request {Id} was denied: {Why}")]
    private static partial void DeniedToo(ILogger log, string id, string why);

    [LoggerMessage(3, LogLevel.Information, "{Count} more requests were denied in a minute; the log level Debug shows each")]
    private static partial void LeftOut(ILogger log, long count);

    // Keys are the client's: a line break in one must not begin a line of the log.
    private static string Clean(string why) => string.Concat(why.Select(one => char.IsControl(one) ? '?' : one));

    private (bool First, long Left) Count()
    {
        long minute = time.GetUtcNow().ToUnixTimeSeconds() / 60;
        lock (_lock)
        {
            long left = 0;
            if (minute != _minute)
            {
                left = Math.Max(0, _count - InMinuteMax);
                (_minute, _count) = (minute, 0);
            }

            return (++_count <= InMinuteMax, left);
        }
    }
}
