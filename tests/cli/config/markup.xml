<?xml version="1.0" encoding="ISO-8859-1"?>
<?xml-stylesheet href="vm.xsl"?>
<!-- before -->
<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>markup</name>
  <uuid>00000000-0000-4000-8000-000000000007</uuid>
  <title><!-- none yet --></title>
  <description>  B&#252;ro &amp; "shop" &lt;1>&#13;
	second line </description>
  <metadata>
    <?editor fold?>
    <a:note xmlns:a='relative name' a:by='say "a"&#10;b'><a:b>one</a:b> <a:b>two</a:b></a:note>
    <script xmlns='urn:x'><![CDATA[ a < b && c ]]><![CDATA[ ]]></script>
    <k:keep xmlns:k='urn:k' xml:space='preserve'><k:a/><k:b>
 <k:c/></k:b></k:keep>
  </metadata>
  <memory unit='MiB'>256</memory>
  <!-- inside -->
  <vcpu>1</vcpu>
</domain>
<!-- after -->
