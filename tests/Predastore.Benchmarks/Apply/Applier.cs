using System.Globalization;
using System.Runtime.InteropServices;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Benchmarks.Apply;

/// <summary>The state machine of one version on RocksDB, with the batches, memtables and flushes of a busy replica.</summary>
internal abstract partial class Applier(string folder, uint level) : IDisposable
{
    protected const long MemtableBytes = 64 << 20;

    private const int FlushEntries = 40_000, DontNeed = 4;

    private Task _flush = Task.CompletedTask;
    private int _unflushed;

    public RackLog Log { get; } = new(level);

    /// <summary>The threads of which each has to see every entry.</summary>
    public abstract string[] SerialThreads { get; }

    protected string Folder => folder;

    /// <summary>The CPU time in microseconds and the file reads of all threads with a name.</summary>
    public static (double Us, long Reads) CostOf(string thread)
    {
        string[] tasks = [.. Directory.GetDirectories("/proc/self/task").Where(task => Read($"{task}/comm") == thread + "\n")];
        return (tasks.Sum(task => Number($"{task}/schedstat", 0)) / 1e3, tasks.Sum(task => Number($"{task}/io", 5)));

        static long Number(string file, int word)
            => Read(file) is { } text ? long.Parse(text.Split(' ', '\n')[word], CultureInfo.InvariantCulture) : 0;
    }

    public void Apply(List<Entry> entries)
    {
        List<List<Entry>> batches = [[]];
        long bytes = 0, bytesMax = new RaftSettings().AppliedBytesMax;
        foreach (Entry entry in entries)
        {
            if ((bytes += entry.Data.Length) > bytesMax)
            {
                batches.Add([]);
                bytes = entry.Data.Length;
            }

            batches[^1].Add(entry);
        }

        foreach (ReadOnlyMemory<byte> bytesOfResult in Run(batches))
        {
            if (CommandResult.Parser.ParseFrom(bytesOfResult.Span) is { Code: not ResultCode.ResultOk } refused)
                throw new InvalidOperationException($"Entry {refused.Index} was refused: {refused.Code} {refused.Message}");
        }

        if ((_unflushed += entries.Count) > FlushEntries && _flush.IsCompleted)
            (_flush, _unflushed) = (Task.Run(Flush), 0);
    }

    /// <summary>Opens the database again, with nothing in its own cache or in that of the kernel.</summary>
    public void Cool()
    {
        Dispose();
        foreach (string table in Directory.GetFiles(folder, "*.sst", SearchOption.AllDirectories))
        {
            using Microsoft.Win32.SafeHandles.SafeFileHandle file = File.OpenHandle(table);
            _ = posix_fadvise((int)file.DangerousGetHandle(), 0, 0, DontNeed);
        }

        Open();
    }

    public abstract void Open();

    public void Dispose()
    {
        _flush.Wait();
        Flush();
        Close();
    }

    protected abstract List<ReadOnlyMemory<byte>> Run(List<List<Entry>> batches);

    protected abstract void Flush();

    protected abstract void Close();

    // A thread may end at any time.
    private static string? Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return null;
        }
    }

    [LibraryImport("libc")]
    private static partial int posix_fadvise(int file, long offset, long length, int advice);
}
