using System.Net;
using System.Net.Sockets;
using Predastore.Actors.Hosting;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Mirror;
using Predastore.Actors.Raft.Repair;
using Predastore.Host.Config;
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

    /// <param name="options">The node.</param>
    /// <param name="locks">Takes its folders: a node that runs already has its ports too, and the process that has them is the better cause.</param>
    /// <param name="cancel">Ends the look.</param>
    /// <exception cref="StartupException">Something is not as the node needs it.</exception>
    public static async Task CheckAsync(NodeOptions options, FolderLocks locks, CancellationToken cancel)
    {
        if (OperatingSystem.IsMacOS() && !options.Cluster.IsAlone)
            throw new StartupException("cluster nodes need TLS 1.3, which .NET cannot serve on macOS; "
                + "run a single server with 's3d server DIR', or run the cluster in Linux containers");
        if (options.Tls is { } tls)
            NodeFiles.LoadCertificate(tls, options.Node).Dispose();
        NodeFiles.CheckMasterKeys(options.MasterKeyFiles);
        CheckMetadata(options);
        DbOptions? db = LacksMetadataDrive(options) ? null : options.Db;
        if (db == options.Db || !LocalPaths.IsWithin(options.Db!.Folder, options.NodeFolder))
            CheckFolder(options);
        if (db is not null)
            CheckRoom(db.Folder);
        options = await DiskCheck.WithWorkingDisksAsync(options, CheckRoom);
        locks.Take(options with { Db = db });

        await CheckDoorsAsync(options, options.Cluster.IsAlone, cancel);
        if (options.Cluster.IsAlone)
            return;
        string controlKey = options.Db is null ? "[cluster] port" : $"port of [[db]] id {options.Node}";
        await CheckPortAsync(options.Control with { Host = options.ControlBind }, SocketType.Stream, "control", controlKey, "host", cancel);
        HostPort bind = options.Data with { Host = options.DataBind };
        string dataKey = options.Storages is [var first, ..]
            ? $"port of [[storage]] id {first.Entry.Id}"
            : $"data_port of [[db]] id {options.Node}";
        if (options.Transport != TransportChoice.Quic)
            await CheckPortAsync(bind, SocketType.Stream, "data", dataKey, "host", cancel);
        if (options.Transport != TransportChoice.Tls)
            await CheckPortAsync(bind, SocketType.Dgram, "data (QUIC)", dataKey, "host", cancel);
        if (options.PlainReadsPort is int reads && !options.AllInProcess)
            await CheckPortAsync(bind with { Port = reads }, SocketType.Stream, "plain reads", "[transport] plain_reads_port", "host", cancel);
    }

    /// <summary>
    /// Names of other nodes that have no address now, as warnings. A name server may come up later than this node, so they refuse no start.
    /// </summary>
    /// <param name="nodes">Those of this process.</param>
    /// <param name="resolve">Finds the address of a name, or throws <see cref="SocketException"/>.</param>
    /// <param name="cancel">Ends the look.</param>
    public static async Task<IReadOnlyList<string>> FindUnknownNamesAsync(
        IReadOnlyList<NodeOptions> nodes, Func<string, CancellationToken, Task> resolve, CancellationToken cancel)
    {
        ClusterFile file = nodes[0].Cluster;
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

    /// <summary>Checks what clients see: their certificate, and the ports of S3, console and metrics. It writes nothing.</summary>
    /// <param name="options">The node.</param>
    /// <param name="ofServer">True to name the flags of <c>s3d server</c> in errors.</param>
    /// <param name="cancel">Ends the checks.</param>
    public static async Task CheckDoorsAsync(NodeOptions options, bool ofServer, CancellationToken cancel)
    {
        if (options.Certificate is { } files)
            _ = new PublicCertificate(files);
        await Check(options.S3, "S3", "--address", "--port or [s3] port", "--host");
        string plainFlag = options.S3 is null ? "--address" : "--plain-address";
        await Check(options.S3Plain, ofServer ? "S3" : "plain-HTTP S3", plainFlag, "[s3] plain_port", "--host");
        await Check(options.Console, "the console", "--console-address", "[s3] console_port", "--host");
        await Check(options.Metrics.Listen, "metrics", "--metrics", "--metrics or [metrics] port", "[metrics] bind");

        Task Check(HostPort? address, string what, string flag, string portKey, string hostKey)
            => address is null || options.ReservedPorts?.Has(address.Port) == true
            ? Task.CompletedTask
            : CheckPortAsync(address, SocketType.Stream, what, ofServer ? flag : portKey, ofServer ? flag : hostKey, cancel);
    }

    // With several replicas the others may have the metadata, so the bootstrap decides.
    private static void CheckMetadata(NodeOptions options)
    {
        if (options is { Db: { } db, Cluster.Dbs.Count: 1 } && !File.Exists(Path.Combine(db.Folder, IdentityFile.Name))
            && !Directory.Exists(ReplicaFolder.JournalOf(db.Folder))
            && !MirrorSettings.IsOn(options.Storages.Select(storage => storage.Folder))
            && UsedDisk.Among(new FileDisk(), options.Storages.Select(storage => storage.Folder)) is { } used)
        {
            throw new StartupException(used.Refusal(db.Folder));
        }
    }

    // A node whose disks hold data serves them through the other replicas. Nothing may be written into a bare mount point.
    private static bool LacksMetadataDrive(NodeOptions options)
    {
        if (options is not { Db: { } db, Cluster.Dbs.Count: > 1 })
            return false;
        string[] disks = [.. options.Storages.Select(storage => storage.Folder)];
        var drive = new ReplicaDrive(new FileDisk(), db.Folder, disks.Prepend(options.NodeFolder), MountTable.Read);
        return (!options.NewReplica && drive.WhyUnmounted() is not null)
            || (drive.Probe() is { InnerException: not UnauthorizedAccessException }
                && UsedDisk.Among(new FileDisk(), disks) is not null);
    }

    private static void CheckFolder(NodeOptions options)
    {
        try
        {
            Directory.CreateDirectory(options.NodeFolder);
            string probe = Path.Combine(options.NodeFolder, $".probe-{Environment.ProcessId}");
            using (new FileStream(probe, FileMode.Create, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose))
            {
            }
        }
        catch (IOException) when (
            Directory.Exists(options.NodeFolder) && new FileDisk().Space(options.NodeFolder).FreeBytes < FreeBytesMin)
        {
            // Some file systems refuse even an empty file when they are full. The check of the space decides.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                $"cannot write to {options.NodeFolder}: {e.Message}; correct --base-path or the permissions of the directory");
        }
    }

    private static void CheckRoom(string folder)
    {
        // A folder that does not exist yet will be on the disk of its nearest existing parent.
        string at = folder;
        while (!Directory.Exists(at) && Path.GetDirectoryName(at) is { } parent)
            at = parent;
        long free = new FileDisk().Space(at).FreeBytes;
        if (free < FreeBytesMin && SpaceReserve.BytesIn(new FileDisk(), folder) == 0)
        {
            throw new StartupException(
                $"no space for {folder}: its disk has {free >> 10} KiB free, and a node needs {FreeBytesMin >> 20} MiB to start; free some space or choose another disk");
        }
    }

    /// <summary>Refuses an address that this process cannot listen on.</summary>
    /// <exception cref="StartupException">It names the setting of the port or of the host.</exception>
    private static async Task CheckPortAsync(
        HostPort address, SocketType type, string what, string portKey, string hostKey, CancellationToken cancel)
    {
        ProtocolType protocol = type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp;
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
