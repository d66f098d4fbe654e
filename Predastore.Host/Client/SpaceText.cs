using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Spectre.Console;
using static Predastore.Host.Client.StatusTable;

namespace Predastore.Host.Client;

/// <summary>What <c>s3d status</c> prints about disk space.</summary>
internal static class SpaceText
{
    public static IEnumerable<string> Lines(SpaceStatus? space)
    {
        if (space?.Bytes is not { } all)
            yield break;
        yield return $"space: about {Bytes(space.UsableBytes)} more can be uploaded; of {Bytes(all.Total)} on disk:";
        yield return $"  objects {Bytes(all.Objects)}, rewind history {Bytes(all.History)}, garbage {Bytes(all.Garbage)},";
        yield return $"  metadata {Bytes(all.Metadata)}, other files {Bytes(all.Other)}, reserve {Bytes(all.Reserve)}, "
            + $"free {Bytes(all.Free)}";
        if (!space.Complete)
            yield return "  (incomplete: some disks or nodes are offline, slow or not upgraded)";
    }

    public static void WriteDetails(IAnsiConsole console, SpaceStatus space, ClusterStatus status)
    {
        Table table = Tables.New("File system of", "Objects", "History", "Garbage", "Metadata", "Other", "Reserve", "Free");
        table.Columns[0].NoWrap = false;
        foreach ((IReadOnlyList<uint> disks, IReadOnlyList<uint> replicas, SpaceBytes use) in space.FileSystems)
        {
            IEnumerable<string> users = disks.Select(status.NameOfDisk)
                .Concat(replicas.Select(node => $"replica of {status.NameOfNode(node)}"));
            Tables.Row(table, string.Join(", ", users.DefaultIfEmpty("indexes")), Bytes(use.Objects), Bytes(use.History),
                Bytes(use.Garbage), Bytes(use.Metadata), Bytes(use.Other), Bytes(use.Reserve), Bytes(use.Free));
        }

        console.Write(table);
        console.WriteLine($"metadata includes {Bytes(space.Bytes.MetadataCopies)} of copies "
            + $"and {Bytes(space.Bytes.RaftHistory)} of Raft log history");
    }
}
