using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The check of MinIO's drives before a cluster forms on them. No host can read MinIO's configuration alone, and there is no data
/// port yet. So the founder reads it through the membership port, where the other hosts answer only reads of MinIO's own objects.
/// </summary>
internal sealed class TakeoverFormation(VolumeImportOptions options)
{
    private readonly LocalDrives _own = new(options.Directories);

    /// <summary>The response to a request of the founder.</summary>
    public async Task<PeerResponse> RespondAsync(byte[] request, CancellationToken cancel)
    {
        using var response = new MemoryStream();
        await RemoteDrives.RespondAsync(new SystemObjects(_own), request, response, cancel);
        return new PeerResponse { Drives = response.ToArray() };
    }

    /// <summary>The definition of the new cluster, with MinIO's erasure coding if the usual one would not fit.</summary>
    /// <exception cref="StartupException">The drives cannot be imported.</exception>
    public async Task<ClusterDefinition> CheckAsync(
        ClusterDefinition definition, PeerClient client, IEnumerable<HostPort> others, CancellationToken cancel)
    {
        MinioFacts facts = await MinioImportStart.GuardAsync(
            () => options.InspectAsync(others.Select(DrivesOf), readsUsers: false, cancel));
        int disks = definition.Members.Sum(member => member.Disks.Count);
        ClusterLayout usual = definition.Recommended() with { Data = definition.Data, Parity = definition.Parity };
        return TakeoverLayout.Adopt(usual, facts, disks) is { } adopted
            ? definition.WithChosenScheme(adopted)
            : definition;

        RemoteDrives DrivesOf(HostPort host) => new(0, async (request, read, stop) =>
        {
            PeerResponse response = await client.AskAsync(host, new PeerRequest { Drives = request }, stop);
            using var bytes = new MemoryStream(response.Drives ?? throw new IOException($"{host.Host}: {response.Problem}"));
            await read(bytes);
        });
    }
}
