using System.CommandLine;
using Predastore.Host.Deployment.Server;

namespace Predastore.Host.Commands;

/// <summary>The options of <c>s3d server</c> that say how a host uses its drives.</summary>
internal sealed class DiskOptions
{
    private readonly Option<string?> _metadata = new("--metadata-dir")
    {
        Description = "Keep the metadata in this directory, such as an SSD. A restart moves it. Without data directories, "
            + "the host is a witness. Default: $S3D_METADATA_DIR, or a data directory.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _index = new("--index-dir")
    {
        Description = "Keep the shard indexes of all disks in this directory. Default: $S3D_INDEX_DIR, or each on its disk.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _zone = new("--zone")
    {
        Description = "The failure domain of this host, such as a rack. Shards are spread over zones. Default: $S3D_ZONE.",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _weights = new("--weight")
    {
        Description = "The share of the data for one disk or for all, from 1 to 1000. Repeatable. Default: $S3D_WEIGHT, or 1.",
        HelpName = "[DIR=]N",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_metadata);
        command.Options.Add(_index);
        command.Options.Add(_zone);
        command.Options.Add(_weights);
    }

    public ServerFlags Read(ParseResult result, ServerFlags flags) => flags with
    {
        MetadataDirectory = result.GetValue(_metadata),
        IndexDirectory = result.GetValue(_index),
        Zone = result.GetValue(_zone),
        Weights = result.GetValue(_weights) ?? [],
    };
}
