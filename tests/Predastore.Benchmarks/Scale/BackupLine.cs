using System.Diagnostics;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale;

internal sealed class BackupLine : IScaleLine
{
    private const double MiB = 1 << 20;

    public int Number => 15;

    public string Title => "A backup that is killed, the next one, and the way back of one object";

    public string Basis => "a real repository in a folder; synthetic rows of objects of 5,000 bytes, whose pieces are zeros";

    public async Task RunAsync(ScaleRun run)
    {
        long count = run.Sized(1_000_000);
        using var metadata = new SyntheticMetadata(new RocksKvFactory(), run.Folder) { ObjectBytes = 5_000 };
        BucketRow bucket = metadata.CreateBucket("bucket");
        metadata.Load(bucket, count, withData: true);
        var source = new Source(metadata, run.Folder) { FetchesLeft = count / 2 };
        using var files = new CountedFiles(new RepositoryDirectory(Path.Combine(run.Folder, "repository")));
        Repository repository = await Repository.CreateAsync(files, default);
        var backup = new RepositoryBackup(repository, source, TimeProvider.System);

        TimeSpan before = ScaleRun.Cpu;
        await ((Task)backup.RunAsync(default)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        source.FetchesLeft = long.MaxValue;
        SnapshotManifest first = await backup.RunAsync(default);
        long full = files.WrittenBytes, repeated = source.FetchedBytes - first.DataBytes;
        ScaleRun.Note("the full backup", full / MiB, "MiB");
        ScaleRun.Note("CPU for each object, without the nodes", (ScaleRun.Cpu - before).TotalMicroseconds / count, "us");
        run.AtMost("copied twice after a kill at the half", repeated / MiB, 256, "MiB");
        run.AtMost("the same, as a share of all", 100.0 * repeated / first.DataBytes, 5, "%");

        foreach (int[] some in Enumerable.Range(0, (int)(count / 100)).Chunk(SyntheticMetadata.BatchEntries))
            metadata.Apply(some.Select(number => metadata.Put(bucket, SyntheticMetadata.Key(number * 100L))));
        before = ScaleRun.Cpu;
        SnapshotManifest second = await backup.RunAsync(default);
        run.AtMost("written after 1 % was overwritten", 100.0 * (files.WrittenBytes - full) / full, 2, "%");
        ScaleRun.Note("CPU of that run for each object", (ScaleRun.Cpu - before).TotalMicroseconds / count, "us");

        (long read, long started) = (files.ReadBytes, Stopwatch.GetTimestamp());
        using var objects = new SnapshotObjects(
            new OpenSnapshot(repository, second, await source.DeriveKeyAsync(default, default)));
        var wanted = new ObjectSelection(bucket.Name, SyntheticMetadata.Key((count / 3) | 1), "", bucket.Name, false);
        RestoreHead head = await objects.FindAsync(wanted, default).SingleAsync();
        run.AtLeast(
            "bytes of one object", (await objects.StreamAsync(head, default).ToListAsync()).Sum(bytes => bytes.Length), 5_000);
        run.AtMost("read for it", (files.ReadBytes - read) / MiB, 100, "MiB");
        run.AtMost("time to read it", Stopwatch.GetElapsedTime(started).TotalSeconds, 10, "s");
    }

    private sealed class Source(SyntheticMetadata metadata, string folder) : IBackupSource
    {
        public long FetchesLeft { get; set; }

        public long FetchedBytes { get; private set; }

        public Task<CapturedMetadata> CaptureAsync(CancellationToken cancel)
        {
            FileStream file = File.Create(Path.Combine(folder, "snapshot"));
            using var rows = new SnapshotSource(metadata.Database.View(), () => { }, _ => { });
            byte[] buffer = new byte[1 << 20];
            for (int count; (count = rows.Read(buffer)) > 0;)
                file.Write(buffer, 0, count);
            return Task.FromResult(
                new CapturedMetadata(new SnapshotFile(file), DateTimeOffset.UnixEpoch, "synthetic", "0", default));
        }

        public Task<RowsKey> DeriveKeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel)
            => Task.FromResult(new RowsKey("1", new byte[32]));

        public Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel)
        {
            if (FetchesLeft-- <= 0)
                throw new OperationCanceledException("killed");
            FetchedBytes += item.BytesOf(piece);
            return Task.FromResult<byte[]?>(new byte[item.BytesOf(piece)]);
        }
    }

    private sealed class CountedFiles(IRepositoryFiles inner) : IRepositoryFiles
    {
        private long _writtenBytes;

        public string Name => inner.Name;

        public long WrittenBytes => _writtenBytes;

        public long ReadBytes { get; private set; }

        public Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
        {
            Interlocked.Add(ref _writtenBytes, content.Length);
            return inner.WriteAsync(file, content, cancel);
        }

        public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => ReadAsync(file, 0, 1 << 30, cancel);

        public async Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel)
        {
            byte[]? bytes = await inner.ReadAsync(file, offset, length, cancel);
            ReadBytes += bytes?.Length ?? 0;
            return bytes;
        }

        public IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel) => inner.ListAsync(prefix, cancel);

        public Task DeleteAsync(string file, CancellationToken cancel) => inner.DeleteAsync(file, cancel);

        public void Dispose() => inner.Dispose();
    }
}
