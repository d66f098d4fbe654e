using System.IO.Pipelines;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Migration;

/// <summary>
/// Reads a version whose data is still in the source. The data is streamed through, so the client need not wait for the copy. If
/// the version is copied meanwhile and then deleted at the source, the read continues from the copy.
/// </summary>
internal sealed class RemoteReader(
    ReadThrough readThrough, QueryResult version, Func<CancellationToken, Task<IObjectReader>> openLocal)
    : IObjectReader
{
    private const int StepBytes = 64 << 10;

    private Stream? _body;
    private IObjectReader? _local;
    private long _offset, _end;

    public QueryResult Version => version;

    public InnerKey? Key { get; set; }

    /// <summary>Fetches the data, and opens the local copy of the same version.</summary>
    public Task<IObjectReader> OpenLocalAsync(CancellationToken cancel) => openLocal(cancel);

    public async Task StartAsync(long offset, long length, CancellationToken cancel)
    {
        (_offset, _end) = (offset, offset + length);
        try
        {
            _body = length == 0 ? Stream.Null : await readThrough.ReadAsync(version, offset, length, cancel)
                .ConfigureAwait(false);
        }
        catch (RemoteStoreException error)
        {
            await RequireCopiedAsync(error, cancel).ConfigureAwait(false);
        }

        if (_body is null)
            await StartLocalAsync(cancel).ConfigureAwait(false);
    }

    public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
    {
        try
        {
            while (_local is null && await _body!.ReadAsync(output.GetMemory(StepBytes), cancel).ConfigureAwait(false)
                is > 0 and int count)
            {
                output.Advance(count);
                _offset += count;
                if (await output.FlushAsync(cancel).ConfigureAwait(false) is { IsCompleted: true } or { IsCanceled: true })
                    throw new OperationCanceledException("The client has stopped reading.");
            }
        }
        catch (RemoteStoreException error)
        {
            await RequireCopiedAsync(error, cancel).ConfigureAwait(false);
            await StartLocalAsync(cancel).ConfigureAwait(false);
        }

        if (_local is not null)
            await _local.CopyToAsync(output, cancel).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (_body is not null)
            await _body.DisposeAsync().ConfigureAwait(false);
        if (_local is not null)
            await _local.DisposeAsync().ConfigureAwait(false);
    }

    private async Task RequireCopiedAsync(RemoteStoreException error, CancellationToken cancel)
    {
        if (error.Fault == RemoteStoreFault.NeedsKey || await readThrough.IsRemoteAsync(version, cancel).ConfigureAwait(false))
            throw ReadThrough.Refusal(error);
    }

    private async Task StartLocalAsync(CancellationToken cancel)
    {
        _local = await openLocal(cancel).ConfigureAwait(false);
        await _local.StartAsync(_offset, _end - _offset, cancel).ConfigureAwait(false);
    }
}
