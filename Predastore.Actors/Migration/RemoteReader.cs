using System.IO.Pipelines;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// An open version whose bytes are still in the old store. They pass through, so a client need not wait for all of them.
/// </summary>
internal sealed class RemoteReader(ReadThrough old, QueryResult version, Func<CancellationToken, Task<IObjectReader>> openFilled)
    : IObjectReader
{
    private Stream? _body;
    private IObjectReader? _filled;

    public QueryResult Version => version;

    public InnerKey? Key { get; set; }

    /// <summary>Opens the same version once its bytes are here.</summary>
    public Task<IObjectReader> OpenFilledAsync(CancellationToken cancel) => openFilled(cancel);

    public async Task StartAsync(long offset, long length, CancellationToken cancel)
    {
        try
        {
            _body = length == 0 ? Stream.Null : await old.ReadAsync(version, offset, length, cancel).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault)
        {
            throw ReadThrough.Refusal(fault);
        }

        if (_body is not null)
            return;
        _filled = await openFilled(cancel).ConfigureAwait(false);
        await _filled.StartAsync(offset, length, cancel).ConfigureAwait(false);
    }

    public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
    {
        try
        {
            await (_filled?.CopyToAsync(output, cancel) ?? _body!.CopyToAsync(output, cancel)).ConfigureAwait(false);
        }
        catch (RemoteStoreException fault)
        {
            throw ReadThrough.Refusal(fault);
        }
    }

    public ValueTask DisposeAsync() => _filled?.DisposeAsync() ?? _body?.DisposeAsync() ?? ValueTask.CompletedTask;
}
