using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Client;

/// <summary>
/// Keeps the cursors of jobs in the metadata group; below <see cref="Feature.JobCursors"/> there are none. A late write
/// does no harm: one walk then repeats a part, or leaves it to the next.
/// </summary>
internal sealed class JobCursors(IMetadata metadata, Func<uint> level, TimeProvider time) : IJobCursors
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<string> ReadAsync(string name, CancellationToken cancel)
    {
        if (level() < Feature.JobCursors)
            return "";
        var query = new Query { GetJobCursor = new GetJobCursor { Name = name } };
        return (await metadata.QueryAsync(query, Timeout, cancel).ConfigureAwait(false)).NextAfter;
    }

    public async Task WriteAsync(string name, string cursor, CancellationToken cancel)
    {
        if (level() < Feature.JobCursors)
            return;
        var command = new Command { SetJobCursor = new SetJobCursor { Name = name, Cursor = cursor } };
        CommandResult result = await metadata.ProposeAsync(command.WithLevelAndTime(time), Timeout, cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            throw new StoreException(StoreFailure.Unavailable, $"The cursor {name} was not stored: {result.Message}.");
    }
}
