using System.Diagnostics;
using System.Globalization;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

/// <summary>What several databases of one process share, and what the binding to RocksDB leaves to its caller.</summary>
public sealed class RocksKvThreadSpecs : FolderSpecs
{
    private const int NamesTaken = 50;

    private static readonly TimeSpan Patience = WaitLimit.Seconds(60);

    private readonly RocksKvFactory _factory = new();

    /// <summary>A disk that hangs: the next table of the first database is a pipe, whose opening waits for a reader.</summary>
    [SkippableFact]
    public async Task Flush_that_hangs_should_not_stop_those_of_other_databases()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "it needs named pipes");
        string hanging = Path.Combine(Temp.Path, "hanging");
        using IOrderedKv well = _factory.Open(Path.Combine(Temp.Path, "well"), new OrderedKvOptions());
        IOrderedKv ill = _factory.Open(hanging, new OrderedKvOptions());
        IReadOnlyList<string> pipes = TakeNextTables(hanging);
        ill.Write(new KvBatch().Put([1], [1]), sync: true);
        Task flush = Task.Run(ill.Flush);
        try
        {
            well.Write(new KvBatch().Put([1], [1]), sync: true);
            await Task.Run(well.Flush).WaitAsync(Patience);
            Assert.False(flush.IsCompleted, "the flush was to hang");
        }
        finally
        {
            // A reader lets it go on; a pipe is no table, so it fails.
            using var reading = new Readers(pipes);
            await Assert.ThrowsAsync<KvException>(() => flush.WaitAsync(Patience));
            ill.Dispose();
        }
    }

    /// <summary>The binding hands over addresses, so that the collector may free an object made for one call while the call runs.</summary>
    [Fact]
    public void Flush_should_make_no_objects_that_only_its_call_would_hold()
    {
        using IOrderedKv kv = _factory.Open(Path.Combine(Temp.Path, "kv"), new OrderedKvOptions());
        kv.Flush();
        long before = GC.GetAllocatedBytesForCurrentThread();
        kv.Flush();
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [Theory]
    [InlineData("IO error: No space left on device: While appending to file: /d/000012.sst", KvFailure.NoSpace)]
    [InlineData("IO error: Disk quota exceeded: While appending to file: /d/000012.sst", KvFailure.NoSpace)]
    [InlineData("IO error: Input/output error: While appending to file: /d/000012.sst", KvFailure.Io)]
    public void Failure_should_be_read_from_the_message(string message, KvFailure failure)
    {
        var error = new RocksDbException(message);
        Assert.Equal(failure, RocksKvFactory.Typed("write", error).Failure);
    }

    private static List<string> TakeNextTables(string database)
    {
        long last = Directory.EnumerateFiles(database)
            .Select(file => Path.GetFileNameWithoutExtension(file).Split('-')[^1])
            .Max(name => long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0);
        List<string> pipes = [.. Enumerable.Range(1, NamesTaken).Select(next => Path.Combine(database, $"{last + next:d6}.sst"))];
        using Process make = Process.Start("mkfifo", pipes);
        make.WaitForExit();
        Assert.Equal(0, make.ExitCode);
        return pipes;
    }

    /// <summary>Reads what is written to pipes. Opened for both ways, a pipe waits for nobody.</summary>
    private sealed class Readers : IDisposable
    {
        private readonly List<FileStream> _pipes;

        public Readers(IEnumerable<string> pipes) =>
            _pipes = [.. pipes.Where(File.Exists).Select(pipe => new FileStream(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))];

        public void Dispose()
        {
            foreach (FileStream pipe in _pipes)
                pipe.Dispose();
        }
    }
}
