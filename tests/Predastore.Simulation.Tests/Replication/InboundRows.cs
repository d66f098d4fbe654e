using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Simulation.Tests.Replication;

internal static class InboundRows
{
    /// <summary>The inbound streams of all buckets. The product reads them only in pages.</summary>
    public static List<InboundStreamRow> InboundStreams(this MetadataReader rows)
        => [.. rows.Walk([KeySchema.InboundStreamTable]).Select(row => InboundStreamRow.Parser.ParseFrom(row.Value))];
}
