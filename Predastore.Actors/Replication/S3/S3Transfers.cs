using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// <para>Writes the body of one object or part to a third-party S3 target, on the leader or on a worker. Thread-safe.</para>
/// <para>
/// Such a target adds a version for each write, so a repeated one would leave a duplicate, or overtake a newer version. The
/// leader therefore repeats a failed write only if it has not granted the last byte, without which the target stores nothing.
/// Any later failure counts as if the leader's own request had failed.
/// </para>
/// </summary>
public sealed class S3Transfers(IReplicationStore store, Func<RemoteRow, IS3TargetStore> open, IReplicationKeyring keys)
{
    private const int Md5Digits = 32;

    private readonly Dictionary<string, (RemoteRow Row, IS3TargetStore Client)> _clients = [];

    /// <summary>The <see cref="TransferHandler"/>.</summary>
    public async Task<ByteString> RunAsync(
        ByteString bytes, Func<long, CancellationToken, Task> throttle, CancellationToken cancel)
    {
        S3Transfer task = S3Transfer.Parser.ParseFrom(bytes);
        try
        {
            var source = new PlaintextSource(store, keys, task.Bucket.Name, task.Bucket, throttle, cancel);
            S3TargetVersion written = await WriteLocallyAsync(source, ClientOf(task.Remote), task).ConfigureAwait(false);
            return new S3TransferResult { Id = written.Id, Etag = written.Etag, IsEncrypted = written.IsEncrypted }
                .ToByteString();
        }
        catch (Exception error) when (error is S3TargetRefusalException or ReplicationException or StoreException)
        {
            throw new TransferException(FailureOf(error), error);
        }
    }

    /// <summary>Writes on the node whose turn it is. For a part, only the ETag of the result has a meaning.</summary>
    internal static async Task<S3TargetVersion> WriteAsync(S3TargetContext context, S3Transfer task)
    {
        if (context.View.AssignTransfer((long)task.Range.Size) is { } transfer)
        {
            (task.Remote, task.Bucket) = (context.View.Remote, context.View.BucketForWorker());
            try
            {
                S3TransferResult result = S3TransferResult.Parser.ParseFrom(
                    await transfer.RunAsync(TransferKind.S3, task, context.Cancel).ConfigureAwait(false));
                return new S3TargetVersion(result.Id, result.Etag, result.IsEncrypted);
            }
            catch (TransferException error)
            {
                if (transfer.IsFullyGranted)
                {
                    // Meanwhile nothing newer is sent for this key, which the worker's write could replace.
                    await transfer.WaitForWorkerToEndAsync(context.Cancel).ConfigureAwait(false);
                    throw ExceptionOf(error, transfer.Node);
                }
            }
        }

        return await WriteLocallyAsync(context.Source, context.Client, task).ConfigureAwait(false);
    }

    // The target checks the data against its MD5. If the ETag may not be the MD5, the data is read twice.
    private static async Task<S3TargetVersion> WriteLocallyAsync(PlaintextSource source, IS3TargetStore client, S3Transfer task)
    {
        (PartRow range, var name) = (task.Range, new S3TargetObjectName(task.TargetBucket, task.TargetKey));
        name = name with { Replaces = task.HasReplaces ? task.Replaces : null };
        if (!task.TrustsEtag || range.Etag.Length != Md5Digits || !range.Etag.All(char.IsAsciiHexDigit))
        {
            range.Etag = Convert.ToHexStringLower(await PlaintextStream
                .HashAsync(source, task.Version, range.Offset, range.Size, HashAlgorithmName.MD5).ConfigureAwait(false));
        }

        await using Stream body = await PlaintextStream
            .OpenAsync(source, task.Version, range.Offset, range.Size, isThrottled: true).ConfigureAwait(false);
        return task.Headers is { } headers
            ? await client.PutAsync(name, headers, range, body, source.Cancel).ConfigureAwait(false)
            : new("", await client.PutPartAsync(name, task.Upload, range, body, source.Cancel).ConfigureAwait(false));
    }

    private static TransferFailure FailureOf(Exception error)
    {
        S3TransferError detail = error switch
        {
            S3TargetRefusalException one
                => new() { Error = one.Error, IsRefusal = true, Rejection = (int)one.Rejection, IsStale = one.IsStale },
            ReplicationException failure => new() { Error = failure.Error },
            _ => new(),
        };

        // A target may deny the address of one node, or reject its clock.
        bool blamesNode = !detail.IsRefusal || detail.Error.Fault is ReplicationFaultKind.Denied or ReplicationFaultKind.Clock;
        return new TransferFailure { Text = error.Message, BlamesNode = blamesNode, Detail = detail.ToByteString() };
    }

    private static Exception ExceptionOf(TransferException error, uint node)
        => S3TransferError.Parser.ParseFrom(error.Failure.Detail) switch
        {
            { Error: null } => new ReplicationException(
                ReplicationFaultKind.Unreachable,
                $"Node {node} has not confirmed a write to the target, which will be retried: {error.Message}", error),
            { IsRefusal: true } detail => new S3TargetRefusalException(detail.Error.Fault, detail.Error.Text, error)
            {
                Rejection = (Rejection)detail.Rejection,
                IsStale = detail.IsStale,
            },
            var detail => new ReplicationException(detail.Error),
        };

    private IS3TargetStore ClientOf(RemoteRow row)
    {
        lock (_clients)
        {
            if (!_clients.TryGetValue(row.Name, out (RemoteRow Row, IS3TargetStore Client) cached) || !cached.Row.Equals(row))
                _clients[row.Name] = cached = (row, open(row));
            return cached.Client;
        }
    }
}
