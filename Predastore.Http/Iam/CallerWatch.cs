using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>Reads the caller of a running call again. A key of the cluster file never changes, so it is not read.</summary>
internal sealed class CallerWatch(Gate gate, AccessKey? key) : IAsyncDisposable
{
    /// <summary>How long a stream may continue after its caller has lost the permission.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _end = new();
    private Task? _watching;

    private bool IsStored => key is { ReadAt: < ulong.MaxValue };

    /// <summary>Ties the commands of the call to the caller as they are now; null if that is not needed or possible.</summary>
    public CallerScope? BeginScope() => IsStored && gate.Store.FeatureLevel >= Feature.AuthorizedCommands
        ? CallerScope.Begin(key!.ReadAt, ConfirmAsync)
        : null;

    /// <summary>Aborts the connection once the key is revoked, or <paramref name="authorize"/> throws for it.</summary>
    public void AbortOnLoss(HttpContext http, Action<AccessKey?> authorize)
        => _watching ??= IsStored ? WatchAsync(http, authorize) : null;

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await (_watching ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    // The proposer must get an outcome for its write ID, so this is not cancelled, and throws only what it retries.
    private async Task<ulong?> ConfirmAsync()
    {
        try
        {
            return await ReadAsync(CancellationToken.None) is { } now && now.ExpiresMs == key!.ExpiresMs
                && now.Principal.HasSameRightsAs(key.Principal)
                ? now.ReadAt
                : null;
        }
        catch (Exception error) when (error is S3Exception or KeyUnwrapException)
        {
            return null;
        }
    }

    private async Task WatchAsync(HttpContext http, Action<AccessKey?> authorize)
    {
        while (true)
        {
            await Task.Delay(Interval, gate.Time, _end.Token);
            try
            {
                authorize(await ReadAsync(_end.Token));
            }
            catch (Exception error) when (error is StoreException or S3Exception { Error.Status: >= 500 })
            {
                // An election must not end a backup.
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                http.Abort();
                return;
            }
        }
    }

    private async Task<AccessKey?> ReadAsync(CancellationToken cancel)
        => await gate.Identities.ReadAgainAsync(key!, cancel) is { } now && now.Secret == key!.Secret
            && (now.ExpiresMs == 0 || now.ExpiresMs > gate.Time.GetUtcNow().ToUnixTimeMilliseconds())
            ? now
            : null;
}
