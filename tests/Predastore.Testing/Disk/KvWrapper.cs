using Predastore.Shards.Disk;

namespace Predastore.Testing.Disk;

/// <summary>Passes every call on to a database, so that a test overrides only what it changes.</summary>
public class KvWrapper(IOrderedKv inner) : IOrderedKv
{
    public virtual byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

    public virtual void Write(KvBatch batch, bool sync) => inner.Write(batch, sync);

    public virtual void Flush() => inner.Flush();

    public virtual IKvView View() => inner.View();

    public void Dispose()
    {
        inner.Dispose();
        GC.SuppressFinalize(this);
    }
}
