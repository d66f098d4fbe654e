using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Loader;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Apply;

/// <summary>The assemblies of version 0.5.0, loaded beside those of this version. It applies everything on one thread.</summary>
[SuppressMessage("Reliability", "CA2213", Justification = "Its thread outlives each database, and ends with the process")]
internal sealed class ReleasedApplier(string release, string folder) : Applier(folder, Level)
{
    private const uint Level = 5;
    private const string ThreadName = "released-apply";

    private readonly Assemblies _assemblies = new(release);
    private readonly SerialThread _thread = new(ThreadName);
    private dynamic _store = null!;

    public override string[] SerialThreads => [ThreadName];

    public override void Open()
    {
        object options = New<OrderedKvOptions>(false);
        Released<OrderedKvOptions>().GetProperty(nameof(OrderedKvOptions.MemtableBytes))!.SetValue(options, MemtableBytes);
        _store = New<MetadataStore>((object)New<RocksKvFactory>().Open(Folder, (dynamic)options), Level);
    }

    protected override List<ReadOnlyMemory<byte>> Run(List<List<Entry>> batches)
    {
        List<Array> converted = batches.ConvertAll(Convert);
        List<ReadOnlyMemory<byte>> results = [];
        _thread.Start(() =>
        {
            foreach (Array batch in converted)
            {
                foreach (IMessage result in (IMessage[])_store.Apply((dynamic)batch))
                    results.Add(result.ToByteArray());
            }
        }).Wait();
        return results;
    }

    protected override void Flush() => _store.Flush();

    protected override void Close() => _store.Dispose();

    private Array Convert(List<Entry> batch)
    {
        Type type = Released<MetadataEntry>();
        var entries = Array.CreateInstance(type, batch.Count);
        foreach ((int at, Entry entry) in batch.Index())
            entries.SetValue(Activator.CreateInstance(type, entry.Index, entry.Term, entry.Data.Memory), at);
        return entries;
    }

    private dynamic New<T>(params object[] arguments) => Activator.CreateInstance(Released<T>(), arguments)!;

    private Type Released<T>()
        => _assemblies.LoadFromAssemblyName(new(typeof(T).Assembly.GetName().Name!))
            .GetType(typeof(T).FullName!, throwOnError: true)!;

    // Both versions share the libraries.
    private sealed class Assemblies(string directory) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) => name.Name!.StartsWith("Predastore.", StringComparison.Ordinal)
            ? LoadFromAssemblyPath(Path.GetFullPath(Path.Combine(directory, name.Name + ".dll")))
            : null;
    }
}
