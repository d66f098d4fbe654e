using System.Net;
using System.Net.Sockets;
using Predastore.Actors.Hosting;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Mirror;
using Predastore.Actors.Raft.Repair;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Server;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Checks certificates, key files, folders, free space and ports before anything starts, so that common mistakes give an error of one line. A port
/// can still be taken between this check and the start. The launcher then reports that.
/// </summary>
internal static class Preflight
{
    /// <summary>Below this a database cannot be opened, unless its directory has a reserve.</summary>
    private const long FreeBytesMin = 16L << 20;

    // A name server that does not answer must not hold up a start.
    private static readonly TimeSpan NameMax = TimeSpan.FromSeconds(3);

    /// <param name="plan">The node.</param>
    /// <param name="locks">Takes its folders: a node that runs already has its ports too, and the process that has them is the better cause.</param>
    /// <param name="reserved">The ports that this process has kept open.</param>
    /// <param name="cancel">Ends the look.</param>
    /// <exception cref="StartupException">Something is not as the node needs it.</exception>
    public static async Task CheckAsync(NodePlan plan, FolderLocks locks, ReservedPorts? reserved, CancellationToken cancel)
    {
        if (OperatingSystem.IsMacOS() && plan.OpensPeerPorts)
            throw new StartupException("cluster nodes need TLS 1.3, which .NET cannot serve on macOS; "
                + "run a single server with 's3d server DIR', or run the cluster in Linux containers");
        if (plan.Self.Tls is { } tls)
            NodeFiles.LoadCertificate(tls, plan.Node).Dispose();
        NodeFiles.CheckMasterKeys(plan.Self.MasterKeyFiles, () => plan.Disks.Select(disk => disk.Folder).Append(plan.Db)
            .OfType<string>().All(folder => DiskQueue.Of(folder).AnswerOr(
                false, () => !Directory.Exists(folder) || !Directory.EnumerateFiles(folder).Any())));
        CheckMetadata(plan);
        string? db = LacksMetadataDrive(plan) ? null : plan.Db;
        if (db == plan.Db || !LocalPaths.IsWithin(plan.Db!, plan.Self.Folder))
            CheckFolder(plan.Self.Folder);
        if (db is not null)
            CheckRoom(db);
        locks.Take(plan.Node, db, await DiskCheck.FindWorkingAsync(plan, CheckRoom));
        await CheckListenersAsync(plan.Listeners, plan.Self.Ports.Certificate, reserved, cancel);
    }

    /// <summary>
    /// Names of other nodes that have no address now, as warnings. A name server may come up later than this node, so they refuse no start.
    /// </summary>
    /// <param name="nodes">Those of this process.</param>
    /// <param name="resolve">Finds the address of a name, or throws <see cref="SocketException"/>.</param>
    /// <param name="cancel">Ends the look.</param>
    public static async Task<IReadOnlyList<string>> FindUnknownNamesAsync(
        IReadOnlyList<NodePlan> nodes, Func<string, CancellationToken, Task> resolve, CancellationToken cancel)
    {
        ClusterMap file = nodes[0].Cluster;
        string?[] found = await Task.WhenAll(file.Nodes.Except(nodes.Select(node => node.Node))
            .SelectMany(node => new[] { (Node: node, file.ControlOf(node).Host), (Node: node, file.DataOf(node).Host) }).Distinct()
            .Select(async peer =>
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(NameMax);
                try
                {
                    await resolve(peer.Host, limit.Token);
                    return null;
                }
                catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !cancel.IsCancellationRequested))
                {
                    return $"the hostname {peer.Host} of node {peer.Node} does not resolve, so this node cannot reach it; "
                        + $"correct it in {file.Source}, or add it to DNS or /etc/hosts";
                }
            }));
        return [.. found.OfType<string>()];
    }

    /// <summary>Checks some ports, and the certificate that clients see. It writes nothing.</summary>
    public static async Task CheckListenersAsync(
        IEnumerable<Listener> listeners, CertificateFiles? certificate, ReservedPorts? reserved, CancellationToken cancel)
    {
        if (certificate is not null)
            _ = new PublicCertificate(certificate);
        foreach (Listener listener in listeners.Where(listener => reserved?.Has(listener.Port) != true))
            await CheckPortAsync(listener, cancel);
    }

    // With several replicas the others may have the metadata, so the bootstrap decides.
    private static void CheckMetadata(NodePlan plan)
    {
        if (plan is { Db: { } db, Cluster.Dbs.Count: 1 } && !File.Exists(Path.Combine(db, IdentityFile.Name))
            && !Directory.Exists(ReplicaFolder.JournalOf(db))
            && !MirrorSettings.IsOn(plan.Disks.Select(disk => disk.Folder))
            && UsedDisk.Among(new FileDisk(), plan.Disks.Select(disk => disk.Folder)) is { } used)
        {
            throw new StartupException(used.Refusal(db));
        }
    }

    // A node whose disks hold data serves them through the other replicas. Nothing may be written into a bare mount point.
    private static bool LacksMetadataDrive(NodePlan plan)
    {
        if (plan is not { Db: { } db, Cluster.Dbs.Count: > 1 })
            return false;
        string[] disks = [.. plan.Disks.Select(disk => disk.Folder)];
        var drive = new ReplicaDrive(new FileDisk(), db, disks.Prepend(plan.Self.Folder), MountTable.Read);
        return (!plan.Of(NodeSetting.NewReplica) && drive.WhyUnmounted() is not null)
            || (drive.Probe() is { InnerException: not UnauthorizedAccessException }
                && UsedDisk.Among(new FileDisk(), disks) is not null);
    }

    private static void CheckFolder(string folder)
    {
        try
        {
            Directory.CreateDirectory(folder);
            string probe = Path.Combine(folder, $".probe-{Environment.ProcessId}");
            using (new FileStream(probe, FileMode.Create, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose))
            {
            }
        }
        catch (IOException) when (
            Directory.Exists(folder) && new FileDisk().Space(folder).FreeBytes < FreeBytesMin)
        {
            // Some file systems refuse even an empty file when they are full. The check of the space decides.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                $"cannot write to {folder}: {e.Message}; correct --base-path or the permissions of the directory");
        }
    }

    private static void CheckRoom(string folder)
    {
        long free = new FileDisk().Space(LocalPaths.NearestExisting(folder)).FreeBytes;
        if (free < FreeBytesMin && SpaceReserve.BytesIn(new FileDisk(), folder) == 0)
        {
            throw new StartupException(
                $"no space for {folder}: its disk has {free >> 10} KiB free, and a node needs {FreeBytesMin >> 20} MiB to start; free some space or choose another disk");
        }
    }

    /// <summary>Refuses an address that this process cannot listen on.</summary>
    /// <exception cref="StartupException">It names the setting of the port or of the host.</exception>
    private static async Task CheckPortAsync(Listener listener, CancellationToken cancel)
    {
        (string what, HostPort address, string portKey, string hostKey) = listener;
        (SocketType type, ProtocolType protocol) = listener.IsUdp ? (SocketType.Dgram, ProtocolType.Udp) : (SocketType.Stream, ProtocolType.Tcp);
        try
        {
            IPAddress ip = await ListenAddress.ResolveAsync(address.Host, cancel);
            using var socket = new Socket(ip.AddressFamily, type, protocol);
            if (ip.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(new IPEndPoint(ip, address.Port));
            if (type == SocketType.Stream)
                socket.Listen(1);
        }
        catch (SocketException e)
        {
            throw new StartupException(e.SocketErrorCode switch
            {
                SocketError.AddressAlreadyInUse =>
                    $"port {address} ({what}) is in use; stop the process that uses it, or choose another with {portKey}",
                SocketError.AccessDenied =>
                    $"port {address} ({what}) needs permissions that this process does not have; choose a port above 1023 with {portKey}",
                SocketError.AddressNotAvailable =>
                    $"{address.Host} ({what}) is not an address of this machine; correct {hostKey}"
                    + (OperatingSystem.IsMacOS() && HostAddress.IsLoopback(address.Host) ? $", or run: sudo ifconfig lo0 alias {address.Host}" : ""),
                SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery =>
                    $"the hostname {address.Host} ({what}) does not resolve: {e.Message}; "
                        + "correct it in the cluster file, or add it to DNS or /etc/hosts",
                _ => $"cannot listen on {address} ({what}): {e.Message}",
            });
        }
    }
}
