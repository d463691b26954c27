<?xml version="1.0" encoding="UTF-8"?>
<configuration version="1">
  <volumes>
    <volume name="vol1" type="directory" source="/srv/vol1"/>
  </volumes>
  <witness volume="vol1"/>
  <zones>
    <zone name="c">
      <witness/>
    </zone>
  </zones>
</configuration>
