using System.IO.Pipelines;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// Reads a version whose data is still in the source. The data is streamed through, so the client need not wait for the copy.
/// </summary>
internal sealed class RemoteReader(
    ReadThrough readThrough, QueryResult version, Func<CancellationToken, Task<IObjectReader>> openLocal)
    : IObjectReader
{
    private Stream? _body;
    private IObjectReader? _local;

    public QueryResult Version => version;

    public InnerKey? Key { get; set; }

    /// <summary>Fetches the data, and opens the local copy of the same version.</summary>
    public Task<IObjectReader> OpenLocalAsync(CancellationToken cancel) => openLocal(cancel);

    public async Task StartAsync(long offset, long length, CancellationToken cancel)
    {
        try
        {
            _body = length == 0 ? Stream.Null : await readThrough.ReadAsync(version, offset, length, cancel)
                .ConfigureAwait(false);
        }
        catch (RemoteStoreException error)
        {
            throw ReadThrough.Refusal(error);
        }

        if (_body is not null)
            return;
        _local = await openLocal(cancel).ConfigureAwait(false);
        await _local.StartAsync(offset, length, cancel).ConfigureAwait(false);
    }

    public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
    {
        try
        {
            await (_local?.CopyToAsync(output, cancel) ?? _body!.CopyToAsync(output, cancel)).ConfigureAwait(false);
        }
        catch (RemoteStoreException error)
        {
            throw ReadThrough.Refusal(error);
        }
    }

    public ValueTask DisposeAsync() => _local?.DisposeAsync() ?? _body?.DisposeAsync() ?? ValueTask.CompletedTask;
}
