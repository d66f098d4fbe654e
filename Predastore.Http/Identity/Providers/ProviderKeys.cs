using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Identity.Providers;

/// <summary>
/// The signing keys of one provider. Only the newest set counts, and only for <see cref="KeptFor"/>, so a withdrawn key ends.
/// Thread-safe.
/// </summary>
internal sealed partial class ProviderKeys(IdentityRow provider, TimeProvider time, ILogger log)
{
    /// <summary>How long keys are used without asking the provider.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    /// <summary>Least time between two fetches. Anybody can cause one with a token of an unknown key.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task<PublishedKeys>? _fetching;
    private (PublishedKeys Keys, long At)? _kept;
    private long? _triedAt;
    private string? _loggedCause;

    /// <summary>The keys that were fetched last; null if there are none, or they are too old.</summary>
    public PublishedKeys? Kept
    {
        get
        {
            lock (_lock)
                return _kept is { } kept && time.GetElapsedTime(kept.At) < KeptFor ? kept.Keys : null;
        }
    }

    /// <summary>The keys as the provider has them now. All who ask at a time share one fetch.</summary>
    /// <exception cref="IamError">IDPCommunicationError.</exception>
    public Task<PublishedKeys> FetchAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_fetching is not { IsCompleted: false })
                _fetching = FetchAfterAsync(_triedAt is { } tried ? Pause - time.GetElapsedTime(tried) : TimeSpan.Zero);
            return _fetching.WaitAsync(cancel);
        }
    }

    private async Task<PublishedKeys> FetchAfterAsync(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
            await Task.Delay(pause, time);
        _triedAt = time.GetTimestamp();
        try
        {
            PublishedKeys keys = await ProviderDocuments.FetchAsync(provider);
            lock (_lock)
                (_kept, _loggedCause) = ((keys, time.GetTimestamp()), null);
            return keys;
        }
        catch (IOException error)
        {
            string cause = SafeText.Line(error.Message.TrimEnd('.'));
            if (Interlocked.Exchange(ref _loggedCause, cause) != cause)
                LogFailed(log, provider.Url, cause);
            throw new IamError("IDPCommunicationError", 400, $"The keys of {provider.Url} cannot be fetched: {cause}.");
        }
    }

    [LoggerMessage(10, LogLevel.Warning, "The keys of the OpenID Connect provider {Url} cannot be fetched: {Cause}")]
    private static partial void LogFailed(ILogger log, string url, string cause);
}
