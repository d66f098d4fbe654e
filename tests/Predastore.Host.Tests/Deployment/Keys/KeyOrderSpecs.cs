using System.Security.Cryptography;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Keys;

/// <summary>The envelopes of a master key rotation, and what they do to key files.</summary>
public sealed class KeyOrderSpecs : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly ECDiffieHellman _node = KeyOrder.NewExchange();
    private readonly byte[] _old = Noise.Next(32), _next = Noise.Next(32);

    [Fact]
    public void Envelope_should_need_both_the_current_master_key_and_the_key_of_its_receiver()
    {
        using var current = new MasterKey(_old);
        using ECDiffieHellman other = KeyOrder.NewExchange();

        Assert.Equal([_next], KeyOrder.Open(Seal(_old), _node, current)!.Keys);
        Assert.Null(KeyOrder.Open(Seal(_old), other, current));
        Assert.Null(KeyOrder.Open(Seal(_next), _node, current));
    }

    [Fact]
    public void Damaged_envelope_should_be_ignored()
    {
        using var current = new MasterKey(_old);
        var random = new Random(1);
        KeyEnvelope sound = Seal(_old);
        for (int round = 0; round < 100; round++)
        {
            Assert.Null(KeyOrder.Open(sound with { PublicKey = Damage(sound.PublicKey.ToArray()) }, _node, current));
            Assert.Null(KeyOrder.Open(sound with { Ciphertext = Damage(sound.Ciphertext.ToArray()) }, _node, current));
        }

        byte[] Damage(byte[] bytes)
        {
            int at = random.Next(bytes.Length);
            bytes[at] ^= (byte)random.Next(1, 256);
            return random.Next(2) == 0 ? bytes : bytes[..at];
        }
    }

    [Fact]
    public void Edits_should_follow_a_link_and_keep_keys_that_were_not_saved()
    {
        byte[] unsaved = Noise.Next(32);
        PrivateFile.WriteNew(_temp["safe"], [.. _old, .. unsaved]);
        PrivateFile.WriteNew(_temp["copy"], _old);
        File.CreateSymbolicLink(_temp["link"], _temp["safe"]);
        var files = new MasterKeyFiles([_temp["link"]], [_temp["copy"], _temp["dead/master.key"]]);

        files.Add([_next], RawKeys.IdOf(_old));
        files.Add([_next], RawKeys.IdOf(_old));
        files.Remove([_old]);

        Assert.Equal([.. unsaved, .. _next], File.ReadAllBytes(_temp["safe"]));
        Assert.Equal(_old, File.ReadAllBytes(Assert.Single(Directory.GetFiles(_temp.Path, "safe.retired-*"))));
        Assert.False(File.Exists(_temp["copy"]));
        Assert.Throws<MasterKeyException>(() => files.Remove([unsaved, _next]));
    }

    [Fact]
    public void Running_backup_should_keep_its_bucket_keys_when_the_old_master_key_is_removed()
    {
        using var keys = new MasterKeys(new MasterKey(_old));
        using var bucket = BucketKey.Generate(1);
        byte[] row = keys.WrapBucketKey(bucket);

        keys.Renew(new MasterKeys(new MasterKey(_next)));

        using BucketKey read = keys.UnwrapBucketKey(row, 1);
        Assert.Equal(keys.WrapBucketKey(bucket), keys.WrapBucketKey(read));
    }

    // The public keys and the old master key must not suffice, and nodes of different versions must agree.
    [Fact]
    public void Envelope_should_be_encrypted_with_the_secret_of_the_exchange()
    {
        KeyEnvelope envelope = Seal(_old);
        using var current = new MasterKey(_old);
        using var sender = ECDiffieHellman.Create();
        sender.ImportSubjectPublicKeyInfo(envelope.PublicKey.Span, out _);
        byte[] salt = current.Mark(
            [.. "predastore/1/key-envelope\0"u8, .. envelope.PublicKey.Span, .. _node.ExportSubjectPublicKeyInfo()]);
        byte[] secret = _node.DeriveRawSecretAgreement(sender.PublicKey), text = new byte[33];
        using var cipher = new AesGcm(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 32, salt), 16);

        cipher.Decrypt(new byte[12], envelope.Ciphertext.Span[16..], envelope.Ciphertext.Span[..16], text);

        Assert.Equal([2, .. _next], text);
    }

    [Fact]
    public void Full_key_file_should_get_no_key_that_would_keep_the_node_from_starting()
    {
        byte[] full = [.. _old, .. Noise.Next(32 * (MasterKeys.KeysMax - 1))];
        PrivateFile.WriteNew(_temp["full"], full);

        Assert.Throws<MasterKeyException>(() => new MasterKeyFiles([_temp["full"]], []).Add([_next], RawKeys.IdOf(_old)));

        Assert.Equal(full, File.ReadAllBytes(_temp["full"]));
    }

    public void Dispose()
    {
        _node.Dispose();
        _temp.Dispose();
    }

    private KeyEnvelope Seal(byte[] key)
        => new KeyOrder(KeyStep.Add, [_next]).Seal(new KeyHolder(1, "", [], _node.ExportSubjectPublicKeyInfo()), key);
}
