using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tracing;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// Says why requests were denied. Anybody can cause denials, so only a few a minute are information, and the others debug lines.
/// </summary>
public sealed partial class DenialLog(ILogger log, TimeProvider time)
{
    /// <summary>Denials in a minute that are logged as information.</summary>
    public const int InMinuteMax = 30;

    private readonly LineBudget _budget = new(time, InMinuteMax);

    /// <summary>False to keep the reasons out of the trace of the request.</summary>
    public bool IsTraced { get; init; } = true;

    public void Write(string id, string why)
    {
        if (IsTraced)
            RequestTrace.Current?.Denial = why;
        bool taken = _budget.TryTake(out int left);
        if (taken && left > 0)
            LeftOut(log, left);
        if (taken)
            Denied(log, id, Clean(why));
        else if (log.IsEnabled(LogLevel.Debug))
            DeniedToo(log, id, Clean(why));
    }

    [LoggerMessage(1, LogLevel.Information, "Request {Id} was denied: {Why}")]
    private static partial void Denied(ILogger log, string id, string why);

    [LoggerMessage(2, LogLevel.Debug, "Request {Id} was denied: {Why}")]
    private static partial void DeniedToo(ILogger log, string id, string why);

    [LoggerMessage(3, LogLevel.Information,
        "{Count} more requests were denied in a minute; the log level Debug shows all of them")]
    private static partial void LeftOut(ILogger log, long count);

    // Keys are the client's: a line break in one must not begin a line of the log.
    private static string Clean(string why) => string.Concat(why.Select(one => char.IsControl(one) ? '?' : one));
}
