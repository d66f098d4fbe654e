using System.Net;
using System.Runtime.InteropServices;

namespace Predastore.Shards.Transport;

/// <summary>
/// Sets parameters of msquic that System.Net.Quic does not expose. They apply to all later connections of the process. QUIC also
/// works without them, so a library that refuses them is still used. Call this only if <see cref="QuicSupport.IsSupported"/>.
/// </summary>
internal static unsafe class QuicLibrary
{
    // From msquic.h, whose layouts are stable within version 2.
    private const uint ApiVersion = 2, GlobalSettings = 0x01000005, GlobalResetKey = 0x0100000B;
    private const int SetParamIndex = 3, SettingsBytes = 112;

    private static readonly Lazy<nint> SetParam = new(FindSetParam);
    private static readonly Lazy<bool> Tuned = new(ApplySettings);

    /// <summary>Replaces the defaults, which suit the internet, once. False if the library refused.</summary>
    public static bool Tune() => Tuned.Value;

    /// <summary>
    /// No kernel resets the QUIC connections of a killed process, so peers would send requests into them until a timeout. With
    /// the same key as before, the restarted node resets them itself (RFC 9000, section 10.3).
    /// </summary>
    public static bool SetResetKey(ClusterTrust trust, IPEndPoint endpoint)
        => trust.DeriveKey($"predastore stateless reset {endpoint}") is { } key && Set(GlobalResetKey, key);

    private static bool ApplySettings()
    {
        // QUIC_SETTINGS begins with one bit for each field that is set.
        byte[] settings = new byte[SettingsBytes];

        // MaxAckDelayMs, default 25. A full send buffer and the resending of a lost last packet both wait for it.
        // Peers treat 0 as a protocol violation.
        Field(bit: 14, offset: 80, 1);

        // InitialRttMs, default 333. One lost handshake packet would cost a second, and the peer would fall back to TLS.
        Field(bit: 13, offset: 76, 30);

        // MaxWorkerQueueDelayUs, default 250 ms. Above it, a busy node refuses connections, and looks dead.
        Field(bit: 9, offset: 60, 5_000_000);

        // CongestionControlAlgorithm: BBR. With CUBIC, 1 % loss leaves a window of about a dozen packets.
        Field(bit: 17, offset: 92, 1);

        return Set(GlobalSettings, settings);

        void Field(int bit, int offset, int value)
        {
            settings[bit / 8] |= (byte)(1 << (bit % 8));
            MemoryMarshal.Write(settings.AsSpan(offset), value);
        }
    }

    private static bool Set(uint parameter, ReadOnlySpan<byte> value)
    {
        if (SetParam.Value == 0) return false;
        var setParam = (delegate* unmanaged<nint, uint, int, byte*, int>)SetParam.Value;
        fixed (byte* bytes = value) return setParam(0, parameter, value.Length, bytes) == 0;
    }

    // The loader returns the copy that .NET has loaded already.
    private static nint FindSetParam()
    {
        nint* api = null;
        return NativeLibrary.TryLoad(OperatingSystem.IsMacOS() ? "libmsquic.dylib" : "libmsquic.so.2", out nint library)
            && NativeLibrary.TryGetExport(library, "MsQuicOpenVersion", out nint open)
            && ((delegate* unmanaged<uint, nint**, int>)open)(ApiVersion, &api) == 0 ? api[SetParamIndex] : 0;
    }
}
