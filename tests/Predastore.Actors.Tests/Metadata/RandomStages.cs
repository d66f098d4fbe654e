using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>
/// Runs the stages of random batches in a random order that the applier could choose. Some prefetches come too late.
/// </summary>
internal sealed class RandomStages(MetadataStore store, Random random)
{
    private const int BatchesMax = 6;

    private readonly Queue<MetadataBatch> _begun = [], _executed = [];
    private readonly List<(MetadataBatch Batch, int Slice)> _slices = [];

    public List<CommandResult> Apply(IReadOnlyList<MetadataEntry> entries)
    {
        List<CommandResult> results = [];
        for (int next = 0; results.Count < entries.Count;)
        {
            switch (random.Next(8))
            {
                case < 2 when next < entries.Count && _begun.Count + _executed.Count < BatchesMax:
                    next += Begin([.. entries.Skip(next).Take(random.Next(1, 12))]);
                    break;
                case 2 when _begun.TryDequeue(out MetadataBatch? batch):
                    store.Execute(batch);
                    _executed.Enqueue(batch);
                    break;
                case 3 when _executed.TryDequeue(out MetadataBatch? batch):
                    store.Write(batch);
                    results.AddRange(batch.Results);
                    break;
                case > 3 when _slices.Count > 0:
                    Prefetch(random.Next(_slices.Count));
                    break;
                default:
                    break;
            }
        }

        return results;
    }

    private int Begin(MetadataEntry[] entries)
    {
        MetadataBatch batch = store.Begin(entries, random.Next(Math.Min(entries.Length, 3) + 1));
        _begun.Enqueue(batch);
        _slices.AddRange(Enumerable.Range(0, batch.Slices).Select(slice => (batch, slice)));
        return entries.Length;
    }

    private void Prefetch(int at)
    {
        store.Prefetch(_slices[at].Batch, _slices[at].Slice);
        _slices.RemoveAt(at);
    }
}
