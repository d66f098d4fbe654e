using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Predastore.Shards.Crypto;

/// <summary>
/// Calls the OpenSSL 3 library that .NET has loaded. <see cref="AesGcm"/> makes the same calls, but clears OpenSSL's error queue
/// before each of them, which adds half to the cost of an 8 KiB fragment. This class clears the queue only after a failure.
/// </summary>
internal sealed unsafe partial class OpenSslCipher : IFragmentCipher
{
    private const string Library = "libcrypto.so.3";

    // openssl/evp.h
    private const int Decrypting = 0, Encrypting = 1;
    private const int GetTag = 0x10, SetTag = 0x11;

    private static readonly nint Algorithm = FindAlgorithm();

    private readonly Context _context;

    public OpenSslCipher(ReadOnlySpan<byte> key)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, DataKey.SizeBytes);
        _context = NewContext();
        Require(!_context.IsInvalid);
        using var context = new Reference(_context);
        Require(Init(context.Handle, Algorithm, 0, key, default, Encrypting) == 1);
    }

    public static bool IsSupported => Algorithm != 0;

    public void Encrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output, Span<byte> tag, ReadOnlySpan<byte> aad)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(tag.Length, FragmentLayout.TagBytes);
        using var context = new Reference(_context);
        Transform(context.Handle, Encrypting, nonce, input, output, aad);
        fixed (byte* bytes = tag)
            Require(TryFinish(context.Handle) && Control(context.Handle, GetTag, tag.Length, bytes) == 1);
    }

    public bool TryDecrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, ReadOnlySpan<byte> tag, Span<byte> output, ReadOnlySpan<byte> aad)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(tag.Length, FragmentLayout.TagBytes);
        using var context = new Reference(_context);
        Transform(context.Handle, Decrypting, nonce, input, output, aad);
        fixed (byte* bytes = tag)
            Require(Control(context.Handle, SetTag, tag.Length, bytes) == 1);
        if (TryFinish(context.Handle))
            return true;
        CryptographicOperations.ZeroMemory(output);
        ClearErrors();
        return false;
    }

    public void Dispose() => _context.Dispose();

    private static void Transform(
        nint context, int direction, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output,
        ReadOnlySpan<byte> aad)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(nonce.Length, FragmentLayout.NonceBytes);
        ArgumentOutOfRangeException.ThrowIfNotEqual(output.Length, input.Length);
        Require(Init(context, 0, 0, default, nonce, direction) == 1);
        Require(aad.IsEmpty || Update(context, default, out _, aad, aad.Length) == 1);
        Require(input.IsEmpty || (Update(context, output, out int count, input, input.Length) == 1 && count == input.Length));
    }

    private static bool TryFinish(nint context) => Final(context, stackalloc byte[FragmentLayout.TagBytes], out _) == 1;

    private static void Require(bool succeeded)
    {
        if (succeeded)
            return;
        ClearErrors();
        throw new CryptographicException("OpenSSL failed to run AES-256-GCM.");
    }

    // Asking for the version also lets .NET initialize the library first, with the system's configuration.
    private static nint FindAlgorithm()
        => OperatingSystem.IsLinux() && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3 && NativeLibrary.TryLoad(Library, out _)
            ? Fetch(0, "AES-256-GCM", null)
            : 0;

    [LibraryImport(Library, EntryPoint = "EVP_CIPHER_fetch", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Fetch(nint library, string algorithm, string? properties);

    [LibraryImport(Library, EntryPoint = "EVP_CIPHER_CTX_new")]
    private static partial Context NewContext();

    [LibraryImport(Library, EntryPoint = "EVP_CIPHER_CTX_free")]
    private static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "EVP_CipherInit_ex")]
    private static partial int Init(
        nint context, nint algorithm, nint engine, ReadOnlySpan<byte> key, ReadOnlySpan<byte> nonce, int direction);

    [LibraryImport(Library, EntryPoint = "EVP_CipherUpdate")]
    private static partial int Update(nint context, Span<byte> output, out int written, ReadOnlySpan<byte> input, int length);

    [LibraryImport(Library, EntryPoint = "EVP_CipherFinal_ex")]
    private static partial int Final(nint context, Span<byte> output, out int written);

    [LibraryImport(Library, EntryPoint = "EVP_CIPHER_CTX_ctrl")]
    private static partial int Control(nint context, int command, int length, byte* bytes);

    [LibraryImport(Library, EntryPoint = "ERR_clear_error")]
    private static partial void ClearErrors();

    // Keeps the context alive for the five calls of a fragment. Passing the safe handle would count a reference for each.
    private readonly ref struct Reference
    {
        private readonly Context _context;

        public Reference(Context context)
        {
            bool added = false;
            context.DangerousAddRef(ref added);
            _context = context;
        }

        public nint Handle => _context.DangerousGetHandle();

        public void Dispose() => _context.DangerousRelease();
    }

    private sealed class Context() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        // OpenSSL zeroes the key.
        protected override bool ReleaseHandle()
        {
            FreeContext(handle);
            return true;
        }
    }
}
